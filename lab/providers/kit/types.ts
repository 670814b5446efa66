import { type ValueMap } from "../../engine/wire";
import { type Logger } from "./log";

/** Context of every provider call. */
export interface CallContext<Config> {
  /** URN of the resource; empty for an invoke. */
  readonly urn: string;
  /** Logical name of the resource. */
  readonly name: string;
  /** What `configure` returned. */
  readonly config: Config;
  /** Aborts when the engine disconnects, and when the resource's customTimeouts end. */
  readonly signal: AbortSignal;
  /** Logs to the user, shown with the resource and with its secrets masked. */
  readonly log: Logger;
}

/** An invalid input, shown by the engine with the property's name. */
export interface CheckFailure {
  readonly property: string;
  readonly reason: string;
}

export interface CheckResult {
  /** Inputs with defaults filled in. */
  readonly inputs: ValueMap;
  readonly failures?: readonly CheckFailure[];
}

/** How one property changed. The replace kinds replace the resource. */
export type ChangeKind =
  "add" | "add-replace" | "delete" | "delete-replace" | "update" | "update-replace";

export interface DiffResult {
  /** Property path (`connection.host`, `triggers[0]`) to kind; empty if nothing changed. */
  readonly changes: Readonly<Record<string, ChangeKind>>;
  /** @default false: the replacement is created before the old one is deleted */
  readonly deleteBeforeReplace?: boolean;
}

/**
 * One type of resource. Values arrive without secret marks. The kit restores the marks: on outputs named like a secret
 * input, on `secretOutputs`, and on any other output that contains a known secret (see `quotesSecrets`).
 */
export interface ResourceSpec<Config> {
  /**
   * Validates the inputs and fills in defaults. In a preview any value may be unknown.
   * @default inputs are accepted unchanged
   */
  check?(request: {
    readonly olds: ValueMap;
    readonly news: ValueMap;
    readonly context: CallContext<Config>;
  }): CheckResult | Promise<CheckResult>;

  /** Compares the inputs. @default each changed input is an update, or a replacement if `replaceOnChanges` names it */
  diff?(request: {
    readonly id: string;
    readonly olds: ValueMap;
    readonly oldInputs: ValueMap;
    readonly news: ValueMap;
    readonly context: CallContext<Config>;
  }): DiffResult | Promise<DiffResult>;

  /** Never called in a preview. */
  create(request: {
    readonly inputs: ValueMap;
    readonly context: CallContext<Config>;
  }): Promise<{ readonly id: string; readonly outputs: ValueMap }>;

  /** Never called in a preview. @default any change replaces */
  update?(request: {
    readonly id: string;
    readonly olds: ValueMap;
    readonly oldInputs: ValueMap;
    readonly inputs: ValueMap;
    readonly context: CallContext<Config>;
  }): Promise<ValueMap>;

  /** @default nothing to delete */
  delete?(request: {
    readonly id: string;
    readonly olds: ValueMap;
    readonly context: CallContext<Config>;
  }): Promise<void>;

  /**
   * Undefined if the resource does not exist. The ID is the program's for an import, and empty if an interrupted run
   * was creating the resource; the returned ID is used from then on.
   * @default the recorded state, so that drift is not detected
   */
  read?(request: {
    readonly id: string;
    readonly olds: ValueMap;
    readonly oldInputs: ValueMap;
    readonly context: CallContext<Config>;
  }): Promise<
    | {
        /** @default the requested one */
        readonly id?: string;
        readonly outputs: ValueMap;
        readonly inputs: ValueMap;
      }
    | undefined
  >;

  /**
   * Outputs that are not inputs, and when they become known: `create` if they never change, `update` if each update may
   * change them. Previews use only this.
   */
  readonly computed?: Readonly<Record<string, "create" | "update">>;
  readonly replaceOnChanges?: readonly string[];
  readonly deleteBeforeReplace?: boolean;
  /**
   * Inputs that are always secret. A path (`connection.password`) marks a field inside an object, as the official
   * providers do: one mark more or less would be a change for the engine.
   */
  readonly secretInputs?: readonly string[];
  readonly secretOutputs?: readonly string[];
}

/** One function. */
export interface InvokeSpec<Config> {
  /** @throws InvalidArguments for invalid arguments */
  call(request: {
    readonly args: ValueMap;
    readonly preview: boolean;
    readonly context: CallContext<Config>;
  }): Promise<ValueMap>;
  readonly secretOutputs?: readonly string[];
}

/** A whole provider. */
export interface ProviderSpec<Config = undefined> {
  /** Package name, as in `pulumi-resource-<name>`. */
  readonly name: string;
  /** Version of the official provider that it reproduces, semver without `v`. */
  readonly version: string;
  /**
   * Errors, log lines and computed outputs show secrets that they contain, as the official provider's do.
   * @default they are masked, and such outputs become secret
   */
  readonly quotesSecrets?: true;
  /** Validates the provider's configuration. @default accepted unchanged */
  checkConfig?(news: ValueMap): CheckResult | Promise<CheckResult>;
  /** Converts the configuration for the resources; called once, before any of them. */
  configure?(inputs: ValueMap): Config | Promise<Config>;
  /** By type token (`command:remote:Command`). */
  readonly resources: Readonly<Record<string, ResourceSpec<Config>>>;
  /** By function token (`command:local:run`). */
  readonly invokes?: Readonly<Record<string, InvokeSpec<Config>>>;
  /** Ends what must not outlive the process. Called once, synchronously, on every regular exit. */
  onExit?(): void;
}
