import { clean } from "./untrusted";

/** Escapes a text for HTML. It may come from a host, which is not trusted. */
export function escapeHtml(text: string): string {
  return clean(text).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
