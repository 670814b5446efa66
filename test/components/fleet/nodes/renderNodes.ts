import { formatNodes, listNodes } from "../../../../components/fleet/state/nodes/list";

/** Returns a plan's list of nodes as text, without certificates. */
export const renderNodes = (...given: Parameters<typeof listNodes>): string =>
  formatNodes(listNodes(...given), false);
