import type {
  CoverageRule,
  ObjectVisitor,
  WalkedObject,
  FileVisitor,
  WalkSummary,
} from '../../../core/ports';
import { dumpWalker, tarWalker } from '../../../archives/tar/fileWalker';
import { HEAD_MEMBER } from './formatInfo';
import { SUMMARY_MEMBER, variableId, type Variable, type Content } from './layout';
import type { ExportReader, ContentSink } from './reader';

const NO_VALUE = 'The export does not contain this value.\n';

export function contentWalker(visitor: FileVisitor, { id, type }: Content): ContentSink {
  let openBytes = 0;
  const counting: FileVisitor = {
    raw: visitor.raw,
    fileBytes(bytes, at, piece) {
      openBytes += bytes.length;
      visitor.fileBytes(bytes, at, piece);
    },
    file(file) {
      openBytes = 0;
      visitor.file(file);
    },
  };
  const walker =
    type === 'mount' ? tarWalker(counting, `The tar of ${id}`, `${id}/`) : dumpWalker(counting, id);
  return {
    push: (bytes, piece) => walker.push(bytes, 0, piece),
    finish: () => walker.finish(),
    abandon() {
      // The visitor would add these bytes to the next file.
      if (openBytes > 0)
        visitor.file({ path: `${id}.failed`, kind: 'file', size: openBytes, checksum: '' });
    },
  };
}

export function endExportWalk(reader: ExportReader, visitor: ObjectVisitor): WalkSummary {
  const { head, summary } = reader;
  if (head === undefined) return {};
  const { variables, ...rest } = head;
  for (const variable of variables) visitor.object(variableObject(variable));
  if (head.commit !== undefined)
    visitor.object({ path: 'code/commit', kind: 'commit', value: Buffer.from(head.commit) });
  visitor.raw?.({ path: HEAD_MEMBER, value: Buffer.from(JSON.stringify(rest)) });
  if (summary) visitor.raw?.({ path: SUMMARY_MEMBER, value: Buffer.from(JSON.stringify(summary)) });
  return { coverage: coverageOf(reader) };
}

function variableObject(variable: Variable): WalkedObject {
  const { value, isSecret, settings } = variable;
  return {
    path: variableId(variable),
    kind: 'variable',
    value: Buffer.from(value ?? NO_VALUE),
    isVerbatim: !isSecret,
    isSecret: isSecret && value !== undefined,
    base: isSecret ? Buffer.from(NO_VALUE) : undefined,
    attributes: Object.fromEntries(
      Object.entries(settings).map(([name, setting]) => [name, String(setting)]),
    ),
  };
}

function coverageOf({ head, summary, failed }: ExportReader): CoverageRule[] {
  const { contents = [], unread = [], only } = head ?? {};
  const covered = (prefix: string) => ({ prefix, depth: 0, isCovered: true });
  // One ID can be the beginning of another, and the first rule decides.
  const stored = contents
    .flatMap(({ id, type }, at): CoverageRule[] => {
      const isCovered = !failed.includes(id);
      if (type === 'mount') return [{ ...covered(`${id}/`), isCovered }];
      if (!isCovered) return [{ ...covered(id), isCovered }];
      const digest = summary?.contents[at]?.dump?.digest;
      return [{ ...covered(id), server: { part: 'dump', digest, hasDump: true } }];
    })
    .concat(unread.map((id) => ({ ...covered(id), isCovered: false })))
    .sort((a, b) => b.prefix.length - a.prefix.length);
  return [
    ...stored,
    covered('variable/'),
    covered('code/'),
    { ...covered(''), isCovered: only === undefined },
  ];
}
