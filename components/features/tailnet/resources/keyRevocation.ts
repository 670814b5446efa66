/**
 * Anybody who has a key for start scripts can join the tailnet. This revokes those keys when
 * `p2p:selfProvisioning.generation` changes, or their class is removed.
 * Example: the generation is raised after a leak, but the API fails to delete a key. The run is red, and stores the old
 * generation, so that the next one tries again.
 * Rules: components/features/tailnet/README.md#keys-for-start-scripts
 */

import * as pulumi from "@pulumi/pulumi";
import { condition } from "../../../fleet/conditions/catalogue";
import { type Notice, notice } from "../../../fleet/conditions/notice";
import { fixThenUp } from "../../../fleet/conditions/step";
import { announce } from "../../../fleet/resources/previewLog";
import { type RunStart } from "../../../fleet/run/hooks";
import { isUnattended } from "../../../fleet/settings/unattended";
import { type KnownKey } from "../../../fleet/state/tailnet";
import { type TailnetApi } from "../api";
import { keyName } from "../classKeys";
import { type PolicyContext } from "../run/policy";
import { apiResultOf } from "../survey";

const NOT_REVOKED = condition({
  code: "key-not-revoked",
  light: "red",
  text: "The tailnet's start keys of an earlier generation or a removed class may still work.",
  remedy: "run up again when Tailscale's API answers",
  step: () => fixThenUp("Wait until Tailscale's API answers, or correct its credential"),
});

const describeKeys = (keys: readonly KnownKey[]): string =>
  `the tailnet's keys for start scripts (${keys.map(keyName).join(", ")})`;

export class KeyRevocation {
  notices: readonly Notice[] = [];
  /** The generation of the keys after this run. */
  generation: number;
  /** The keys of removed classes that could not be revoked. They have no resource, but the next run has to know them. */
  unrevoked: readonly KnownKey[] = [];
  private readonly lastGeneration: number;

  constructor({ config, previous: { tailnet, guests } }: RunStart) {
    const written = config.selfProvisioning?.generation ?? config.startGeneration;
    // A pass of `fleet repair` keeps the recorded generation, because only a person can give start scripts new keys.
    const wanted = isUnattended() ? undefined : written;
    const recorded = tailnet.startGeneration;
    this.generation = wanted ?? recorded ?? guests?.generation ?? 1;
    this.lastGeneration = recorded ?? this.generation;
    if (recorded === undefined && (wanted ?? 1) > 1 && tailnet.classKeys.length > 0) {
      const reason = `${describeKeys(tailnet.classKeys)} are not revoked, because versions before 0.9.0 did not record their generation. If you have just raised p2p:selfProvisioning.generation, raise it once more after this up`;
      this.notices = [{ light: "green", reason }];
    }
  }

  /** True if no key of the last run may stay. */
  get isDue(): boolean {
    return this.generation !== this.lastGeneration;
  }

  /**
   * Revokes the keys at the API, because the engine deletes resources only at the end of a run without errors. If that
   * fails, the keys stay in the state with their generation, so that the next run tries again.
   */
  async revoke({ previous, settings }: PolicyContext, api: TailnetApi | null): Promise<void> {
    const ofRemovedClasses = previous.classKeys.filter(
      (key) => !Object.hasOwn(settings.classes, key.class),
    );
    const keys = this.isDue ? previous.classKeys : ofRemovedClasses;
    if (keys.length === 0 || api === null) return;
    const what = describeKeys(keys);
    const ids = pulumi.runtime.isDryRun() ? [] : keys.flatMap(({ id }) => id ?? []);
    const results = await Promise.all(ids.map((id) => apiResultOf(api.deleteKey(id))));
    const failure = results.find((result) => "why" in result);
    if (failure) {
      this.generation = this.lastGeneration;
      this.unrevoked = ofRemovedClasses;
      const reason = `${what} could not be revoked, and the next up tries again: ${failure.why}`;
      this.notices = [notice(NOT_REVOKED, reason)];
    } else if (this.isDue) {
      const next = "After this up, npx fleet outputs --format onstart-env prints the new ones";
      announce(`the new generation revokes ${what}. ${next}`, "irreversible");
    }
  }
}
