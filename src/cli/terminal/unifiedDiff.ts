import { createTwoFilesPatch } from 'diff';
import { changeTexts, type ShownVersion } from '../../core/contents/changeTexts';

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
  // Removes the library's leading lines "Index:" and "===", which neither diff nor git prints.
  return patch.replace(/^(Index: .*\n)?=+\n/, '');
}

/** Formats the change of an object. A side is undefined if the object does not exist there. */
export function changePatch(
  path: string,
  before: ShownVersion | undefined,
  after: ShownVersion | undefined,
): string {
  const [oldText, newText] = changeTexts(before, after);
  return unifiedDiff({ name: path, text: oldText }, { name: path, text: newText, state: '' });
}
