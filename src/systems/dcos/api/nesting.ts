/** No real group or app field is nested this deep. */
export const MAX_DEPTH = 100;

/** Whether a value is nested deeper than `MAX_DEPTH`. Uses no recursion. */
export function isTooDeep(value: unknown): boolean {
  let level: unknown[] = [value];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > MAX_DEPTH) return true;
    level = level.flatMap((one) =>
      typeof one === 'object' && one !== null ? (Object.values(one) as unknown[]) : [],
    );
  }
  return false;
}
