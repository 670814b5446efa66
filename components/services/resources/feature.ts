import { type Feature } from "../../fleet/resources/feature";

export const servicesFeature: Feature = () => Promise.resolve({});
