import { whyUnusableUrl } from "../../../../components/features/relay/url";

const PASSWORD = "pl4nted";

it.each([
  `tls://fleet:${PASSWORD}@nats.example.com`,
  `tls://fleet:${PASSWORD}@203.0.113.5:4222`,
  `nats://fleet:${PASSWORD}@10.1.2.3:4222`,
  `nats://${PASSWORD}@[fd00::1]`,
  `nats://fleet:${PASSWORD}@127.0.0.1`,
])("accepts %s", (url) => {
  expect(whyUnusableUrl("nats", url)).toBeUndefined();
});

it("accepts only the schemes of each kind", () => {
  expect(whyUnusableUrl("redis", `rediss://:${PASSWORD}@example.com`)).toBeUndefined();
  expect(whyUnusableUrl("rabbitmq", `amqps://fleet:${PASSWORD}@example.com/p2p`)).toBeUndefined();
  expect(whyUnusableUrl("redis", `tls://:${PASSWORD}@example.com`)).toMatch(/rediss:/);
  expect(whyUnusableUrl("rabbitmq", `amqp://a:${PASSWORD}@example.com`)).toMatch(/use amqps:/);
});

it.each([
  ["", /begins with nats:\/\/ or tls:\/\/$/],
  [`https://fleet:${PASSWORD}@nats.example.com`, /begins with nats/],
  [`fleet:${PASSWORD}@nats.example.com`, /begins with nats/],
  ["tls://nats.example.com", /user and password/],
  [`nats://fleet:${PASSWORD}@nats.example.com`, /not encrypted/],
  [`nats://fleet:${PASSWORD}@203.0.113.5`, /not encrypted/],
])("rejects %s without printing it", (url, why) => {
  const told = whyUnusableUrl("nats", url);
  expect(told).toMatch(why);
  expect(told).not.toContain(PASSWORD);
});
