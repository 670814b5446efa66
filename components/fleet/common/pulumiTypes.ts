/** Names the few types of Pulumi that decisions pass along without using them. Importing this file loads no SDK. */

export type { Output, Resource } from "@pulumi/pulumi";
