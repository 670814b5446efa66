import { decideSerial } from "../../../../components/features/identity/serial";

describe("the serial", () => {
  const NOW = 2_000_000_000;
  const last = { digest: "a", serial: NOW - 100 };
  const worker = (serial: number) => ({ serial, isVoter: false });

  it("stays while the list does, also if some hosts are behind", () => {
    expect(decideSerial("a", last, [worker(last.serial), worker(5)], NOW)).toBe(last.serial);
  });

  it("rises with a change, without memory, and within one second", () => {
    expect(decideSerial("b", last, [], NOW)).toBe(NOW);
    expect(decideSerial("a", undefined, [], NOW)).toBe(NOW);
    expect(decideSerial("b", { digest: "a", serial: NOW }, [], NOW)).toBe(NOW + 1);
  });

  it("outranks the list of a run that left no outputs", () => {
    expect(decideSerial("a", last, [worker(NOW - 50)], NOW)).toBe(NOW);
    expect(decideSerial("a", last, [{ serial: NOW + 60, isVoter: true }], NOW)).toBe(NOW + 61);
  });

  it("cannot be exhausted by a host", () => {
    const reported = [worker(NOW + 60), { serial: Number.MAX_SAFE_INTEGER, isVoter: true }];
    expect(decideSerial("a", last, reported, NOW)).toBe(last.serial);
  });
});
