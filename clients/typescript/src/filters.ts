// Checks a caller's filters. A request leaves out a filter that is null or undefined, so everything would match.

const PAGING = ["after", "limit"];

/** Throws a TypeError if a filter is null or undefined, or contains such a value. */
export function requireValues(filters: object, prefix = ""): void {
  for (const [name, value] of Object.entries(filters)) {
    if (PAGING.includes(name)) continue;
    if (value === null || value === undefined) {
      const advice = "pass a value, or leave it out to match all";
      throw new TypeError(`the filter ${prefix}${name} must not be ${value}; ${advice}`);
    }
    if (typeof value === "object") requireValues(value, `${prefix}${name}.`);
  }
}
