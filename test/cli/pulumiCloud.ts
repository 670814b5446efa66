/** A stand-in for Pulumi Cloud on the loopback: the stacks of a user and an organization, and one ESC environment. */

import { createServer, type IncomingMessage } from "node:http";
import { type AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

/** Marks a value of the environment as `fn::secret`. */
export class Secret {
  constructor(readonly value: string) {}
}

function escValue(given: unknown): object {
  const trace = { def: {} };
  if (given instanceof Secret) return { value: given.value, secret: true, trace };
  if (typeof given !== "object" || given === null) return { value: given, trace };
  return { value: Array.isArray(given) ? given.map(escValue) : escValues(given), trace };
}

const escValues = (values: object): object =>
  Object.fromEntries(Object.entries(values).map(([key, one]) => [key, escValue(one)]));

type Answer = readonly [status: number, body: object];
const NOT_FOUND: Answer = [404, { code: 404, message: "Not Found" }];

export class PulumiCloud {
  /** As `organization/project/name`. */
  readonly stacks = new Set<string>();
  /** The values of every environment; a text is its error. */
  environment: object | string = {};
  readonly #server = createServer((request, response) => {
    void text(request).then((body) => {
      const [status, answer] = this.#answer(request, body);
      response.writeHead(status).end(JSON.stringify(answer));
    });
  });

  /** @returns its address */
  async start(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
  }

  #answer({ method, url = "" }: IncomingMessage, body: string): Answer {
    const [path = ""] = url.split("?");
    if (path === "/api/user") return [200, { githubLogin: "alice" }];
    if (path === "/api/capabilities") return [200, { capabilities: [] }];
    if (path === "/api/user/stacks") {
      const parts = [...this.stacks].map((stack) => stack.split("/"));
      const stacks = parts.map(([orgName, projectName, stackName]) => ({
        orgName,
        projectName,
        stackName,
      }));
      return [200, { stacks }];
    }
    if (path.includes("/environments/")) {
      if (typeof this.environment === "string")
        return [400, { code: 400, diagnostics: [{ summary: this.environment }] }];
      return [
        200,
        path.endsWith("/open") ? { id: "1" } : { properties: escValues(this.environment) },
      ];
    }
    const [, , kind, orgName, projectName, stackName, action] = path.split("/");
    if (kind !== "stacks") return NOT_FOUND;
    const sent = JSON.parse(body || "{}") as Record<string, string>;
    if (stackName === undefined) {
      if (method === "POST") this.stacks.add(`${orgName}/${projectName}/${sent["stackName"]}`);
      return [200, {}];
    }
    if (!this.stacks.has(`${orgName}/${projectName}/${stackName}`)) return NOT_FOUND;
    if (action === undefined) return [200, { orgName, projectName, stackName }];
    if (action === "export") return [200, { version: 3, deployment: {} }];
    if (action === "encrypt") return [200, { ciphertext: sent["plaintext"] }];
    if (action === "decrypt") return [200, { plaintext: sent["ciphertext"] }];
    if (action !== "batch-decrypt") return NOT_FOUND;
    const ciphertexts = [sent["ciphertexts"] ?? []].flat();
    return [200, { plaintexts: Object.fromEntries(ciphertexts.map((one) => [one, one])) }];
  }
}
