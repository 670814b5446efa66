/** A stack of simulated hosts that run the first commit of a repository. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Repository } from "../cli/deploy/repository";
import { HostlessStack } from "./hostlessStack";

export class SourceStack extends HostlessStack {
  readonly repository = new Repository(join(this.folder, "repository"));
  readonly first = this.repository.commit("First");

  static async start(): Promise<SourceStack> {
    const stack = new SourceStack(HostlessStack.makeFolder("deploy-"));
    await stack.init();
    await stack.simulateHosts();
    await stack.mustUp();
    return stack;
  }

  /** Returns the text of the stack's settings file. */
  settingsText(): string {
    return readFileSync(join(this.folder, "project", "Pulumi.lab.yaml"), "utf8");
  }

  protected base(): Record<string, unknown> {
    return {
      "p2p:source": { repository: this.repository.folder, commit: this.first },
      "p2p:repair": true,
      // Two voters never have a vote to spare.
      "p2p:allowQuorumLoss": true,
      "p2p:voterReturnSeconds": 1,
    };
  }
}
