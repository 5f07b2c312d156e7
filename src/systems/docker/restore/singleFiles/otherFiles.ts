/*
 * The safety backup of a rollback may have only the files that differed. Together with the volume's other files, they are
 * the earlier state. Once a program has changed those others, going back would make a state that never existed.
 */
import { createHash } from 'node:crypto';
import { coreErrors } from '../../../../core/errors';
import type { RestoreChoices } from '../../../../core/model/model';
import type { PlanLine } from '../../../../core/model/plan';
import { blocker, unlessAccepted } from '../../../../core/model/planLines';
import { mainFileOf } from '../../../../core/operations/replace/relatedFiles';
import { EntryStateReader, type EntryState } from '../../../../archives/tar/entryStates';
import { pathsIn } from '../../archive/savedPaths';
import { acceptsBlocker, type RestoreSource } from '../../changes/model';
import type { VolumeFiles } from './liveFiles';
import { FileSelection } from './savedFiles';

const OTHER_FILES_CHANGED = 'swarm.otherFilesChanged';

/** A checksum of the entries beside some paths, in any order and without their times. Backups store it. */
export class OtherFilesChecksum {
  private sum = 0n;
  private readonly paths: ReadonlySet<string>;

  constructor(paths: readonly string[]) {
    this.paths = new Set(paths);
  }

  get hex(): string {
    return this.sum.toString(16).padStart(64, '0');
  }

  /** Going back deletes the newer logs of a SQLite database. */
  isOther(path: string): boolean {
    return !this.paths.has(mainFileOf(path));
  }

  add(path: string, { type, mode, uid, gid, sum, link }: EntryState): void {
    if (!this.isOther(path)) return;
    const text = JSON.stringify([path, type, mode, uid, gid, sum, link]);
    this.sum ^= BigInt(`0x${createHash('sha256').update(text).digest('hex')}`);
  }
}

interface GoingBack {
  /** The volume's, in the backup. */
  id: string;
  source: RestoreSource;
  choices: RestoreChoices;
  files: VolumeFiles;
}

/** Refuses to go back if the volume's other files have changed. */
export async function otherFilesLines(going: GoingBack): Promise<PlanLine[]> {
  if (!(await haveChanged(going))) return [];
  const line = blocker(OTHER_FILES_CHANGED, changedText(going), nextText(going), {
    acceptable: true,
  });
  return [unlessAccepted(line, going.choices.accept)];
}

/** Call it when the programs are stopped, because they could write since the plan. @throws `core.planChanged` */
export async function assertOtherFilesUnchanged(going: GoingBack): Promise<void> {
  if (acceptsBlocker(going.choices, OTHER_FILES_CHANGED) || !(await haveChanged(going))) return;
  throw coreErrors.planChanged({
    message: `${changedText(going)}, so nothing was changed.`,
    next: nextText(going),
  });
}

const changedText = ({ id }: GoingBack) => `Other files of ${id} have changed since the rollback`;

function nextText({ id, source }: GoingBack): string {
  const created = source.manifest.otherFiles?.backupCreated ?? '';
  return (
    'This safety backup has only the files that differed, which may not fit those changes. To get exactly the earlier ' +
    `state, stop the programs, restore ${id} from the backup of ${created}, and then restore this safety backup.`
  );
}

async function haveChanged({ id, source, choices, files }: GoingBack): Promise<boolean> {
  const { manifest } = source;
  const expected = manifest.otherFiles?.checksums[id];
  if (expected === undefined) return false;
  const paths = (pathsIn(id, manifest.files) ?? []).map((path) => path.replace(/\/$/, ''));
  // Someone who selects a part of the backup does not ask for the earlier state.
  const selection = new FileSelection(id, choices.only);
  if (!paths.every((path) => selection.has(path, false))) return false;
  const found = await files.readWhole(async (tar) => {
    const others = new OtherFilesChecksum(paths);
    const reader = new EntryStateReader((path, state) => others.add(path, state), {
      what: `The tar of ${id}`,
      isWanted: (path) => others.isOther(path),
    });
    for await (const chunk of tar) reader.push(chunk);
    reader.finish();
    return others.hex;
  });
  return found !== expected;
}
