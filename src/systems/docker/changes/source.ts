import { refusalsOf } from '../archive/refusals';
import { defined } from '../../../core/util/defined';
import { coreErrors } from '../../../core/errors';
import type { SnapshotReport } from '../../../core/ports';
import type { SparseFiles } from '../../../archives/tar/holes';
import { assertHeadUnchanged, type SwarmHead } from '../archive/headReader';
import {
  type ContentSummary,
  type DatabaseDump,
  databaseDumpsOf,
  dataOf,
  streamsOf,
  type SwarmManifest,
} from '../archive/layout';
import { nameMapOf } from '../objects/portable';
import { isInMemoryVolume } from '../objects/volumeStorage';
import { type RestoreSource, type SourceContent } from './model';
import { isRehearsal } from './rehearsal';
import type { RestoreChoices } from '../../../core/model/model';

/** A whole volume or folder must never be replaced with the few files that a safety backup has of it. */
const ONLY_SOME_FILES = {
  code: 'snapshot.onlySomeFiles',
  message: 'This safety backup has only the files that a restore has replaced. Select these files.',
};

/**
 * Builds the restore source from the archive's head and its verification report.
 *
 * @throws `core.planChanged` if the backup is not the one that was verified
 */
export function buildRestoreSource(
  head: SwarmHead,
  { facts, amounts, tables, databases }: SnapshotReport,
  choices: RestoreChoices = {},
): RestoreSource {
  assertHeadUnchanged(head, facts);
  const { definitions } = head;
  const checksums = new Map(factLines(facts['contents']).map(parseChecksumLine));
  const refused = refusalsOf(facts);
  const refusedOf = (folder: string) => refused.find((one) => one.folder === folder);
  // An image that was not saved whole has to come from elsewhere.
  const images = head.manifest.images?.filter(({ folder }) => !refusedOf(folder));
  const manifest = { ...head.manifest, ...defined({ images }) };
  const lostTimes = new Map(factLines(facts['lostTimes']).map(parseCountLine));
  const acls = new Map(factLines(facts['acls']).map(parseCountLine));
  const sparse = new Map(factLines(facts['sparseFiles']).map(parseSparseLine));
  // Content written to an in-memory volume is lost before a container sees it.
  const inMemory = new Set(definitions.flatMap((one) => (isInMemoryVolume(one) ? one.id : [])));
  const kept = manifest.volumes.filter(({ id }) => !inMemory.has(id));
  const contentOf = ({ id, folder }: { id: string; folder: string }): [string, SourceContent] => {
    const { sha256, bytes } = checksums.get(folder) ?? {};
    const remarks = defined({
      fileBytes: amounts?.[id]?.bytes,
      lostTimes: lostTimes.get(folder),
      acls: acls.get(folder),
      refused: refusedOf(folder) ?? (manifest.files && ONLY_SOME_FILES),
      sparse: sparse.get(folder),
    });
    return [id, { folder, sha256, bytes, ...remarks }];
  };
  const contents = new Map([...kept, ...(manifest.folders ?? [])].map(contentOf));
  const secrets = Object.fromEntries(
    [...head.secrets].map(([id, value]) => [id, value.toString('base64')]),
  );
  const dumps = new Map(streamsOf(manifest).map(contentOf));
  const readLive = factLines(facts['readLive']);
  for (const content of contents.values())
    if (manifest.mode === 'live' || readLive.includes(content.folder)) content.isReadLive = true;
  // A rehearsal starts its databases elsewhere.
  const hasServers = !isRehearsal(choices);
  for (const dump of hasServers ? loadsOf(manifest, facts) : []) {
    const content = contents.get(dump.database.place);
    if (content === undefined) continue;
    const cut = refusedOf(dump.folder);
    if (cut === undefined) content.loads = [...(content.loads ?? []), dump];
    else if (!dump.database.hasFiles) content.refused ??= cut;
  }
  const saved = hasServers ? defined({ tables, databases }) : {};
  return { manifest, definitions, names: nameMapOf(definitions), contents, dumps, secrets, saved };
}

/** Lists the dumps and logs that a restore loads into their places. */
export function loadsOf(manifest: SwarmManifest, facts: SnapshotReport['facts']): DatabaseDump[] {
  const all = [...databaseDumpsOf(manifest), ...(manifest.logs ?? [])];
  if (facts['loads'] !== undefined)
    return all.filter(({ id }) => factLines(facts['loads']).includes(id));
  // Before version 8, a dump stood for all files that were not read in a pause.
  const live = dataOf(manifest).filter(({ folder }) =>
    factLines(facts['readLive']).includes(folder),
  );
  return all.filter(
    ({ database }) => !database.hasFiles || live.some(({ id }) => id === database.place),
  );
}

/**
 * Throws if a volume's content is not the one that was verified.
 *
 * @throws `core.planChanged`
 */
export function assertContentUnchanged(
  volume: string,
  { sha256 }: ContentSummary,
  checked: SourceContent | undefined,
): void {
  if (sha256 === checked?.sha256) return;
  throw coreErrors.planChanged({
    message: `The content of ${volume} has changed since it was verified.`,
  });
}

function factLines(fact: SnapshotReport['facts'][string] | undefined): string[] {
  return Array.isArray(fact) ? fact : [];
}

/** Parses `<count> <folder>` from the verification report. */
function parseCountLine(line: string): [string, number] {
  const [count = '', ...folder] = line.split(' ');
  return [folder.join(' '), Number(count)];
}

/** Parses `<saved bytes> <size>,<size> <folder>` from the verification report. */
function parseSparseLine(line: string): [string, SparseFiles] {
  const [saved = '', sizes = '', ...folder] = line.split(' ');
  return [
    folder.join(' '),
    { savedBytes: Number(saved), sizes: new Set(sizes.split(',').map(Number)) },
  ];
}

/** Parses `<sha256> <bytes> <folder>` from the verification report. */
function parseChecksumLine(line: string): [string, { sha256: string; bytes: number }] {
  const [sha256 = '', bytes = '', ...folder] = line.split(' ');
  return [folder.join(' '), { sha256, bytes: Number(bytes) }];
}
