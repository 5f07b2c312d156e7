import { textToShown } from '../../../core/util/fileName';
import { textValue } from '../../../core/contents/storedValue';
import type {
  BackupTexts,
  ObjectVisitor,
  ObjectWalker,
  SnapshotFormat,
  AllFormats,
} from '../../../core/ports';
import { MarathonChecker } from './checker';
import { describeExport } from './sheet';
import { canonicalJson, exportText, objectText, walkTree } from './tree';

/** The format of a Marathon export. See layout.ts. */
export const marathonFormat = (formats: AllFormats): SnapshotFormat<MarathonChecker> => ({
  id: 'marathon',
  title: 'Marathon export',
  checker: () => new MarathonChecker(formats),
  walker: (visitor) => marathonWalker(new MarathonChecker(formats), visitor),
  describe: describeExport,
  texts: exportTexts,
});

/** Walks the groups, apps and pods, once the whole export is parsed. */
function marathonWalker(parser: MarathonChecker, visitor: ObjectVisitor): ObjectWalker {
  return {
    push: (chunk) => parser.push(chunk),
    async finish() {
      await parser.finish();
      for (const { kind, id, object } of parser.document ? walkTree(parser.document.groups) : []) {
        // The children of a group are separate objects.
        const text = canonicalJson({
          ...object,
          apps: undefined,
          groups: undefined,
          pods: undefined,
        });
        visitor.object({ path: textToShown(id), kind, ...textValue(text) });
      }
      return {};
    },
    destroy: () => parser.destroy(),
  };
}

/** An export has texts only after all of it was verified. */
function exportTexts({ document }: MarathonChecker): BackupTexts | undefined {
  if (document === undefined) return undefined;
  const { groups, takenAt } = document;
  return {
    created: takenAt,
    hasAll: true,
    text: (id) => (id === undefined ? exportText(groups, document) : objectText(groups, id)),
  };
}
