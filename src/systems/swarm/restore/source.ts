import { defined } from '../../../core/defined';
import { coreErrors } from '../../../core/errors';
import type { SnapshotReport } from '../../../core/ports';
import type { SwarmHead } from '../archive/headReader';
import type { ContentSummary } from '../archive/layout';
import { nameMapOf } from '../archive/portable';
import { isInMemory } from './decideVolume';
import type { Source, SourceContent } from './model';

/**
 * What a backup says of its objects, held against what the check found.
 *
 * @throws `core.planChanged` when the bytes are others than those that were checked
 */
export function sourceOf(head: SwarmHead, { facts }: SnapshotReport): Source {
  if (head.sha256 !== facts['headSha256']) {
    throw coreErrors.planChanged({
      message: 'The backup has changed since it was verified.',
    });
  }
  const { manifest, definitions } = head;
  const sums = new Map(lines(facts['contents']).map(parseSum));
  const refused = lines(facts['refused']);
  const refusedOf = (folder: string) =>
    // Before the folder stands why: "snapshot.incomplete: dumps/shop_db/dump is not whole".
    refused.find((line) => line.includes(`: ${folder} `));
  const lostTimes = new Map(lines(facts['lostTimes']).map(parseCount));
  // What is put into memory is gone before a container sees it.
  const inMemory = new Set(definitions.flatMap((one) => (isInMemory(one) ? one.id : [])));
  const kept = manifest.volumes.filter(({ id }) => !inMemory.has(id));
  const contentOf = ({ id, folder }: { id: string; folder: string }): [string, SourceContent] => {
    const { sha256, bytes } = sums.get(folder) ?? {};
    const remarks = defined({ lostTimes: lostTimes.get(folder), refused: refusedOf(folder) });
    return [id, { folder, sha256, bytes, ...remarks }];
  };
  const contents = new Map(kept.map(contentOf));
  const secrets = Object.fromEntries(
    [...head.secrets].map(([id, value]) => [id, value.toString('base64')]),
  );
  const dumps = new Map(manifest.dumps?.map(contentOf));
  return { manifest, definitions, names: nameMapOf(definitions), contents, dumps, secrets };
}

/**
 * Compares a volume's content that has been read with the one that was checked.
 *
 * @throws `core.planChanged`
 */
export function refuseOther(
  volume: string,
  { sha256 }: ContentSummary,
  checked: SourceContent | undefined,
): void {
  if (sha256 === checked?.sha256) return;
  throw coreErrors.planChanged({
    message: `The content of ${volume} has changed since it was verified.`,
  });
}

function lines(fact: SnapshotReport['facts'][string] | undefined): string[] {
  return Array.isArray(fact) ? fact : [];
}

/** `<count> <folder>`, as the check tells it. */
function parseCount(line: string): [string, number] {
  const [count = '', ...folder] = line.split(' ');
  return [folder.join(' '), Number(count)];
}

/** `<sha256> <bytes> <folder>`, as the check tells it. */
function parseSum(line: string): [string, { sha256: string; bytes: number }] {
  const [sha256 = '', bytes = '', ...folder] = line.split(' ');
  return [folder.join(' '), { sha256, bytes: Number(bytes) }];
}
