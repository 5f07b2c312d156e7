import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { info } from '../../../core/planLines';
import { isActive } from '../../../core/restoreChoices';
import type { PlannedChange, RestorePlanItem } from '../../../core/plan';
import { counted } from '../../../text/figures';
import { EntryStates } from '../../shared/tar/entryStates';
import { walkSwarmArchive } from '../archive/walkArchive';
import type { SourceContent } from './model';

/** Sums up what an engine keeps of a volume: its times as they are after a restore. */
class KeptSum {
  private readonly hash = createHash('sha256');
  private readonly states: EntryStates;

  constructor(what: string) {
    this.states = new EntryStates(
      (path, state) => {
        this.hash.update(JSON.stringify([path, { ...state, hasLostTime: undefined }]));
      },
      { what },
    );
  }

  push(bytes: Buffer): void {
    this.states.push(bytes);
  }

  finish(): string {
    this.states.finish();
    return this.hash.digest('hex');
  }
}

/**
 * Tells whether a volume is what a restore makes of its backup. Its tar is another one if the backup has times that the
 * engine can't set.
 *
 * @param open the backup, which is read to its end
 * @param live the tar of the volume
 */
export async function isAsRestored(
  open: () => Promise<Readable>,
  { folder }: SourceContent,
  live: Readable,
): Promise<boolean> {
  const now = new KeptSum(`The tar of ${folder}`);
  for await (const chunk of live as AsyncIterable<Buffer>) now.push(chunk);
  let saved = '';
  await walkSwarmArchive(await open(), {
    content(found) {
      if (found !== folder) return undefined;
      const sum = new KeptSum(`The tar of ${folder}`);
      return {
        write: (chunk) => sum.push(chunk),
        end: () => {
          saved = sum.finish();
        },
      };
    },
  });
  return saved === now.finish();
}

/** Says of the volumes that are restored which times come back otherwise. */
export function lostTimeItems(
  changes: readonly PlannedChange[],
  contents: ReadonlyMap<string, SourceContent>,
): RestorePlanItem[] {
  const volumes = changes.filter(isActive).flatMap(({ id }) => {
    const { lostTimes = 0 } = contents.get(id) ?? {};
    return lostTimes === 0 ? [] : [`${id} (${counted(lostTimes, 'file')})`];
  });
  if (volumes.length === 0) return [];
  return [
    info(
      'swarm.lostTimes',
      'Some times of change become 1 January 1970',
      `Docker can only set times from 1970 to 2262. This affects ${volumes.join(', ')}.`,
    ),
  ];
}
