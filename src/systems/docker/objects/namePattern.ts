/** Whether a pattern from the configuration matches a name. `*` stands for any text without a slash. */
export function matchesName(pattern: string, name: string): boolean {
  const text = pattern.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replaceAll('*', '[^/]*');
  return new RegExp(`^${text}$`).test(name);
}
