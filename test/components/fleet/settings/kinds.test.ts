import { count, feature, text } from "../../../../components/fleet/settings/kinds";
import { readSetting } from "../../../../components/fleet/settings/readSetting";

const relay = feature({ url: text(/^https:/, "an https URL"), streams: count(8, 64) });
const read = (value: unknown) => {
  const mistakes: unknown[] = [];
  const settings = readSetting(relay, "relay", value, (...mistake) => mistakes.push(mistake));
  return { settings, mistakes };
};

describe("a feature's settings", () => {
  it.each([undefined, {}, { enabled: false }, { enabled: "off", url: "later" }])(
    "are null for %j",
    (value) => {
      expect(read(value)).toEqual({ settings: null, mistakes: [] });
    },
  );

  it("have their defaults, and drop `enabled`", () => {
    const settings = { url: "https://example.com", streams: 8 };
    expect(read({ url: "https://example.com", streams: null })).toEqual({ settings, mistakes: [] });
    expect(read({ ...settings, enabled: true })).toEqual({ settings, mistakes: [] });
  });

  it("are reported by key, with the expected and the actual value", () => {
    expect(read({ urls: 1, streams: "many" }).mistakes).toEqual([
      ["relay.url", "an https URL", undefined],
      ["relay.streams", "an integer from 1 to 64", "many"],
      ["relay", 'only enabled, url, streams (did you mean "url"?)', "urls"],
    ]);
  });
});
