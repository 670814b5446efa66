import { type Feature } from "../../fleet/resources/feature";

export const copiesFeature: Feature = () => Promise.resolve({});
