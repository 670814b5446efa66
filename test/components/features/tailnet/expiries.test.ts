import { expiriesOf, type WantedKey } from "../../../../components/features/tailnet/classKeys";

it("reads the expiry of each class's newest key from its name", () => {
  const key = (name: string, generation: string, isNewest: boolean): WantedKey => ({
    class: name,
    generation,
    isNewest,
    days: 90,
    tags: [],
    ephemeral: true,
  });
  const keys = [key("vast", "2026-10-01", false), key("vast", "2026-12-01-2", true)];
  expect(expiriesOf([...keys, key("runpod", "2026-12-02", true)])).toEqual({
    "the key for start scripts of vast": "2027-03-01T00:00:00.000Z",
    "the key for start scripts of runpod": "2027-03-02T00:00:00.000Z",
  });
});
