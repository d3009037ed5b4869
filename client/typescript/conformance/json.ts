// biome-ignore lint/suspicious/noExplicitAny: requests pass through unchecked, so that the SDK's own checks are tested.
export type Json = any;

function renamed(value: Json, rename: (name: string) => string): Json {
  if (Array.isArray(value)) return value.map((item) => renamed(item, rename));
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [
      rename(name),
      ["metadata", "quantities"].includes(name) ? item : renamed(item, rename),
    ]),
  );
}

export const date = (text?: string) => (text === undefined ? undefined : new Date(text));
export const camelCase = (value: Json) =>
  renamed(value, (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()));
export const snakeCase = (value: Json) => renamed(value, (name) => name.replace(/[A-Z]/g, "_$&").toLowerCase());
