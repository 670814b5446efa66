export const copiesSettings = {};
