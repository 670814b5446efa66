import { equalValues, isUnknown, type Value, type ValueMap } from "../../engine/wire";
import { type CallContext, type CheckFailure, type ResourceSpec } from "../kit";
import { ApiFailure, type Client, type Json } from "./client";

/** Describes one kind of API resource. */
export interface Definition {
  /** Required inputs. */
  readonly required: readonly string[];
  /** Optional inputs. */
  readonly optional: readonly string[];
  /** Further checks of the inputs; any of them may be unknown. */
  problems?(inputs: ValueMap): CheckFailure[];
  /** Values that the provider fills in for missing inputs, as outputs. */
  readonly defaults?: ValueMap;
  /** Outputs that are not inputs; see ResourceSpec. */
  readonly computed: Readonly<Record<string, "create" | "update">>;
  /** Inputs that the API fills in when they are missing. */
  readonly filledIn?: readonly string[];
  /** Those of `filledIn` that an import does not take as inputs. */
  readonly notImported?: readonly string[];
  /** Inputs that only an import reads from the API. Later the state's value is kept. */
  readonly readOnce?: readonly string[];
  readonly replaceOnChanges: readonly string[];
  readonly secretInputs?: readonly string[];
  readonly secretOutputs?: readonly string[];
  /** API path of the collection. */
  collection(inputs: ValueMap): string;
  /** API path of one resource. @default collection/id */
  one?(inputs: ValueMap, id: string): string;
  /** Method that creates it. @default POST to the collection */
  readonly create?: "PUT";
  /** Method that changes it. @default PUT */
  readonly change?: "PATCH";
  /** Request body for a creation, or with `olds` for a change. */
  body(inputs: ValueMap, olds?: ValueMap): Json;
  /** All its properties, from the API's result. */
  show(result: Json): ValueMap;
  /** @default DELETE; "nothing" keeps the object at the API */
  readonly delete?: "nothing";
  /** Warnings on creation, and on a deletion that keeps the object. */
  readonly warning?: { readonly create: string; readonly delete: string };
  /** The owner's inputs from an import ID without its last part; undefined if it has another form. */
  owner(parts: readonly string[]): ValueMap | undefined;
  /** The form of an import ID, for error messages. */
  readonly importForm: string;
  /** Finds what an interrupted run created, where that can be told apart from other objects. */
  findOwn?(client: Client, inputs: ValueMap, signal: AbortSignal): Promise<Json | undefined>;
}

type Context = CallContext<Client>;

/** A resource that is one object at the API. */
export function resource(definition: Definition): ResourceSpec<Client> {
  const { collection, show } = definition;
  const names = [...definition.required, ...definition.optional];
  const one = (inputs: ValueMap, id: string): string =>
    definition.one?.(inputs, id) ?? `${collection(inputs)}/${id}`;

  /** A configuration has the ID of its tunnel. */
  const identify = (result: Json): string =>
    String(result[definition.create === "PUT" ? "tunnel_id" : "id"]);

  /** Inputs keep the given values. Everything else comes from the API. */
  const outputs = (result: Json, inputs: ValueMap, olds: ValueMap = {}): ValueMap => {
    const shown = show(result);
    const added = [...Object.keys(definition.computed), ...(definition.filledIn ?? [])]
      .filter((key) => !Object.hasOwn(inputs, key))
      .flatMap((key): [string, Value][] => {
        const value = shown[key] ?? olds[key];
        return value === undefined ? [] : [[key, value]];
      });
    return {
      id: identify(result),
      ...definition.defaults,
      ...Object.fromEntries(added),
      ...inputs,
    };
  };

  return {
    computed: definition.computed,
    replaceOnChanges: definition.replaceOnChanges,
    secretInputs: definition.secretInputs,
    secretOutputs: definition.secretOutputs,

    check({ news }) {
      // The SDK and the API treat null like an absent value.
      const inputs = Object.fromEntries(
        Object.entries(news).filter(([, value]) => value !== null && value !== undefined),
      );
      const missing = definition.required.filter((key) => !Object.hasOwn(inputs, key));
      const strange = Object.keys(inputs).filter(
        (key) => !names.includes(key) && !key.startsWith("__"),
      );
      const failures: CheckFailure[] = [
        ...missing.map((property) => ({ property, reason: `Missing required property` })),
        ...strange.map((property) => ({ property, reason: "Unexpected property" })),
        ...(definition.problems?.(inputs) ?? []),
      ];
      return { inputs, failures };
    },

    async create({ inputs, context }) {
      if (definition.warning) context.log("warning", definition.warning.create);
      const method = definition.create ?? "POST";
      const path = definition.create === "PUT" ? one(inputs, "") : collection(inputs);
      const result = await context.config.call(
        method,
        path,
        context.signal,
        definition.body(inputs),
      );
      return { id: identify(result), outputs: outputs(result, inputs) };
    },

    async update({ id, inputs, olds, context }) {
      const method = definition.change ?? "PUT";
      const body = definition.body(inputs, olds);
      const result = await context.config.call(method, one(inputs, id), context.signal, body);
      return outputs(result, inputs, olds);
    },

    async delete({ id, olds, context }) {
      if (definition.delete === "nothing") {
        if (definition.warning) context.log("warning", definition.warning.delete);
        return;
      }
      await context.config.call("DELETE", one(olds, id), context.signal);
    },

    async read({ id, olds, oldInputs, context }) {
      const isImport = id.includes("/");
      const parts = id.split("/");
      const owner = isImport ? definition.owner(parts.slice(0, -1)) : { ...oldInputs, ...olds };
      if (owner === undefined) {
        throw new Error(`invalid ID: "${id}", expected "${definition.importForm}"`);
      }
      const result = await readOne(context, owner, isImport ? (parts.at(-1) ?? "") : id);
      if (result === undefined) return undefined;
      const shown = { ...owner, ...show(result) };
      if (!isImport) Object.assign(shown, pick(oldInputs, definition.readOnce ?? []));
      // Values that the API filled in do not become inputs: their absence from the program would be a change.
      const given =
        isImport || Object.keys(oldInputs).length === 0
          ? names.filter((key) => !definition.notImported?.includes(key))
          : Object.keys(oldInputs);
      const inputs = Object.fromEntries(
        given.flatMap((key): [string, Value][] => {
          const kept = oldInputs[key];
          const now = shown[key] ?? kept;
          if (now === undefined) return [];
          return [[key, kept !== undefined && equalValues(kept, now) ? kept : now]];
        }),
      );
      const all = outputs(result, inputs, olds);
      return { id: identify(result), inputs, outputs: all };
    },
  };

  /** The object by its ID; without an ID, what an interrupted run has created. */
  async function readOne(
    { config, signal }: Context,
    owner: ValueMap,
    id: string,
  ): Promise<Json | undefined> {
    if (id === "") return definition.findOwn?.(config, owner, signal);
    try {
      return await config.call("GET", one(owner, id), signal);
    } catch (error) {
      if (error instanceof ApiFailure && error.status === 404) return undefined;
      throw error;
    }
  }
}

/** Fails unless the input has one of the values, or is unknown. */
export function oneOf(inputs: ValueMap, key: string, values: readonly string[]): CheckFailure[] {
  const value = inputs[key];
  if (value === undefined || isUnknown(value) || values.includes(String(value))) return [];
  const list = values.map((item) => `"${item}"`).join(" ");
  return [{ property: key, reason: `value must be one of: [${list}], got: "${String(value)}"` }];
}

/** `accounts/<id>` or `zones/<id>`, for resources that can belong to either. */
export function ownerPath(inputs: ValueMap): string {
  return inputs["accountId"] === undefined
    ? `zones/${String(inputs["zoneId"])}`
    : `accounts/${String(inputs["accountId"])}`;
}

/** The owner's inputs from `accounts/<id>` or `zones/<id>`. */
export function eitherOwner([kind, id]: readonly string[]): ValueMap | undefined {
  if (id === undefined) return undefined;
  if (kind === "accounts") return { accountId: id };
  return kind === "zones" ? { zoneId: id } : undefined;
}

/** The owner's inputs from `<account id>`. */
export function accountOwner(parts: readonly string[]): ValueMap | undefined {
  return parts.length === 1 ? { accountId: parts[0] ?? "" } : undefined;
}

function pick(values: ValueMap, keys: readonly string[]): ValueMap {
  return Object.fromEntries(Object.entries(values).filter(([key]) => keys.includes(key)));
}

export function without(values: ValueMap, keys: readonly string[]): ValueMap {
  return Object.fromEntries(Object.entries(values).filter(([key]) => !keys.includes(key)));
}
