/** Defines what the stack with the voters gives the others. */

import { type Output } from "../../common/pulumiTypes";
import { type SettingsSource } from "../../settings/fleetSettings";
import { type SecretName } from "../../settings/secrets";
import { type VerdictsState } from "../../state/verdicts";
import { type FleetState } from "../previousRun";

/** The secret output `shared` of the stack with the voters. */
export interface Shared {
  /** Has each setting's text, as Pulumi gives it to the program. */
  readonly settings: Readonly<Record<string, string>>;
  /** Names the encrypted ones among them. Versions before 0.13.0 have not written it. */
  readonly encrypted?: readonly string[];
  readonly secrets: Readonly<Partial<Record<SecretName, string>>>;
  /** The service token that opens every tunnel's name, or null if there is none. */
  readonly accessToken: string | null;
  /** The fleet's hosts may record these names of present and former stacks. Versions before 0.14.0 have not written it. */
  readonly stackNames?: readonly string[] | undefined;
}

export interface FromVoters {
  /** Name of the stack. */
  readonly stack: string;
  readonly settings: SettingsSource;
  readonly encrypted?: Shared["encrypted"] | undefined;
  readonly secrets: Readonly<Partial<Record<SecretName, Output<string>>>>;
  readonly accessToken: string | null;
  readonly numbers: FleetState;
  readonly verdicts?: VerdictsState;
  readonly stackNames?: Shared["stackNames"];
}
