/** `p2p:failover`: whether `fleet repair` promotes the standby, and after how long. */

import * as z from "zod";
import { feature, seconds } from "../kinds";

/** Pulumi passes booleans as text, and YAML may read `on` as true. */
function asMapping(value: unknown): unknown {
  if (value === true || value === "true" || value === "on") return { enabled: true };
  return value === false || value === "false" || value === "off" ? {} : value;
}

const failover = z
  .preprocess(
    asMapping,
    feature({
      afterSeconds: seconds(900, 15, 86_400).meta({
        description: "How long most voters must have missed the leader.",
      }),
    }),
  )
  .prefault({});

export type FailoverSettings = NonNullable<z.output<typeof failover>>;

export const failoverSettings = {
  failover: failover.meta({
    inputType: "boolean | { readonly enabled?: boolean; readonly afterSeconds?: number }",
    description:
      "`true` lets `fleet repair` replace a lost leader with the standby ([docs/reference/failover.md](docs/reference/failover.md)).",
    unset: "off",
  }),
};
