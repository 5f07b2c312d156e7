import { createTwoFilesPatch } from 'diff';

export function unifiedDiff(
  before: { name: string; text: string },
  after: { name: string; text: string; state: string },
): string {
  const patch = createTwoFilesPatch(
    before.name,
    after.name,
    before.text,
    after.text,
    undefined,
    after.state,
  );
  // Removes the library's leading line of "=", which neither diff nor git prints.
  return patch.replace(/^=+\n/, '');
}
