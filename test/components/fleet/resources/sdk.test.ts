import * as pulumi from "@pulumi/pulumi";
import * as settings from "@pulumi/pulumi/runtime/settings";
import * as state from "@pulumi/pulumi/runtime/state";
import {
  childrenOf,
  internalsOf,
  isConfigSecret,
  isInline,
  preventDeletions,
  requireSdkMembers,
  unknownValue,
  untestedSdkWarning,
} from "../../../../components/fleet/resources/sdk";
import { Fleet } from "../../../../components/program/component";
import { runProgram } from "../../../../components/program/program";
import { quietly, startStrictMocks } from "../../mocks";

/** What the Automation API calls around an inline program, and after one that did not throw. */
const { withLocalStorage } = state as unknown as { withLocalStorage<T>(program: () => T): T };
const { disconnect } = settings as unknown as { disconnect(signals: boolean): Promise<void> };

const startMocks = () => startStrictMocks(() => ({ id: "", state: {} }), true);

/** Runs `test` as an inline program. Its connection is the SDK's own client, and sends nothing. */
function inline(test: (monitor: object) => Promise<void> | void): Promise<void> {
  return withLocalStorage(async () => {
    pulumi.runtime.resetOptions("project", "stack", 1, "", "127.0.0.1:9", true, "organization");
    await test(pulumi.runtime.getMonitor() as object);
  });
}

async function without(object: object, name: string, test: () => Promise<void> | void) {
  const own = Object.getOwnPropertyDescriptor(object, name);
  Object.defineProperty(object, name, { value: undefined, configurable: true, writable: true });
  try {
    await test();
  } finally {
    if (own) Object.defineProperty(object, name, own);
    else Reflect.deleteProperty(object, name);
  }
}

quietly();

describe("the tested SDK", () => {
  it("has every member, also in an inline program", async () => {
    expect(requireSdkMembers).not.toThrow();
    await inline(() => expect(requireSdkMembers).not.toThrow());
    expect(untestedSdkWarning()).toBeUndefined();
  });

  it("tells an output's value, and whether it is known and secret", async () => {
    const read = (output: pulumi.Output<unknown>) => {
      const internals = internalsOf(output);
      return Promise.all([internals.isKnown, internals.isSecret, internals.promise()]);
    };
    expect(await read(pulumi.output(1))).toEqual([true, false, 1]);
    expect(await read(pulumi.secret("a"))).toEqual([true, true, "a"]);
    expect(await read(pulumi.output(unknownValue()))).toEqual([false, false, undefined]);
  });

  it("tells which settings are encrypted", () => {
    pulumi.runtime.setAllConfig({ "p2p:a": "1", "p2p:b": "2" }, ["p2p:a"]);
    expect(["p2p:a", "p2p:b"].map(isConfigSecret)).toEqual([true, false]);
    pulumi.runtime.setAllConfig({}, []);
  });

  it("tells a resource's children", async () => {
    await startMocks();
    const parent = new pulumi.ComponentResource("test:index:Parent", "parent");
    const child = new pulumi.ComponentResource("test:index:Child", "child", {}, { parent });
    expect(childrenOf(parent).map((one) => one === child)).toEqual([true]);
    expect([childrenOf(child), childrenOf(undefined)]).toEqual([[], []]);
  });

  it("tells an inline program from others", async () => {
    expect(isInline()).toBe(false);
    await inline(() => expect(isInline()).toBe(true));
  });

  it.each([
    [false, 1],
    [true, 0],
  ])("with deletions prevented: %s, asks the engine to delete %d times", (isPrevented, times) =>
    inline(async (monitor) => {
      const signal = jest.fn((_: unknown, done: (error: null) => void) => done(null));
      Object.assign(monitor, { signalAndWaitForShutdown: signal });
      if (isPrevented) preventDeletions();
      await disconnect(true);
      expect(signal).toHaveBeenCalledTimes(times);
    }),
  );
});

describe("another version of the SDK", () => {
  it("gets a warning only outside the tested versions", () => {
    expect(untestedSdkWarning("3.280.0")).toBeUndefined();
    expect(untestedSdkWarning("3.99.0")).toContain("runs with 3.99.0");
    expect(untestedSdkWarning("3.999.0")).toMatch(
      /tested with .* 3\.\d+\.\d+, .* runs with 3\.999\.0/,
    );
  });

  it.each(["isKnown", "isSecret", "promise"])("is refused if its outputs lack %s", (name) => {
    const output = pulumi.output(null);
    Reflect.deleteProperty(output, name);
    jest.spyOn(pulumi, "output").mockReturnValue(output as never);
    expect(requireSdkMembers).toThrow(`which lacks Output.${name}. Nothing was changed`);
  });

  it.each([
    ["unknown", pulumi, "unknown"],
    ["runtime.isConfigSecret", pulumi.runtime, "isConfigSecret"],
  ])(
    "without %s is refused at every entry, before anything is registered",
    async (member, object, name) => {
      const registered = await startMocks();
      await without(object, name, async () => {
        const message = `which lacks ${member}. Nothing was changed. Install @pulumi/pulumi 3.`;
        expect(() => new Fleet("fleet")).toThrow(message);
        expect(() => Fleet.stackSettings()).toThrow(message);
        await expect(runProgram()).rejects.toThrow(message);
      });
      await pulumi.runtime.disconnect();
      expect(registered).toEqual([]);
    },
  );

  it("is refused if it does not show which programs are inline", async () => {
    await without(globalThis, "asyncLocalStorage", () => {
      jest.spyOn(pulumi.runtime, "hasEngine").mockReturnValue(false);
      expect(requireSdkMembers).toThrow(/lacks asyncLocalStorage .* deleting the fleet/);
    });
  });

  it("is refused in an inline program if deletions cannot be prevented", () =>
    inline((monitor) =>
      without(monitor, "signalAndWaitForShutdown", () => {
        expect(() => new Fleet("fleet")).toThrow(
          /lacks signalAndWaitForShutdown .* deleting the fleet/,
        );
      }),
    ));
});
