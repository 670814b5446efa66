export const servicesSettings = {};
