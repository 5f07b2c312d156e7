/*
 * Verifies some files of a snapshot. `restic dump` takes only one path, so small files are restored into the helper's
 * memory instead, and deleted again.
 */
import { posix } from 'node:path';
import { concatRaw, type RawName, rawToText } from '../../core/util/fileName';
import { hasCode, messageOf } from '../../core/errors';
import type { DataPath, HelperShell, RunContext } from '../../core/ports';
import { patternLine } from '../patterns';
import type { Repository } from '../repository';
import { LARGE_BYTES } from './inPlace/comparedFiles';
import { HelperList, inBlocks, runScript } from './inPlace/helperFiles';
import { readInHelper } from './inPlace/helperRestore';
import { readAllInHelper } from './readAll';

/** Docker and Kubernetes give a container 64 MiB here. */
const IN_MEMORY = '/dev/shm/cluster-backup-verified';
const BATCH_BYTES = 32 << 20;
/** restic tests each path against each pattern. */
const BATCH_FILES = 500;
/** A helper that only reads may not set owners. That says nothing about the data. */
const OWNER_ERROR = /\blchown .*: (operation not permitted|invalid argument)/;

export interface WantedFile {
  /** Below the folder. */
  name: RawName;
  size: number;
}

interface Helper {
  repository: Repository;
  shell: HelperShell;
}

type Folder = Omit<DataPath, 'repository'> & { bytes: number; phase: string };

/**
 * Reads the data of some files of a folder.
 *
 * @returns false if the caller has to read all of the folder: that is quicker, or a file could not be read
 */
export async function readSomeFiles(
  helper: Helper,
  folder: Folder,
  files: readonly WantedFile[],
  context: RunContext,
): Promise<boolean> {
  const batches = batchesOf(files.filter(({ size }) => size > 0));
  const total = bytesOf(files);
  const furtherStarts = Math.max(0, batches.length - 1);
  if (total + furtherStarts * LARGE_BYTES >= folder.bytes && total > 0) return false;
  let done = 0;
  try {
    for (const batch of batches) {
      const before = done;
      const progress: RunContext['progress'] = ({ done: own = 0 }) =>
        context.progress({ phase: folder.phase, done: before + own, total, unit: 'bytes' });
      progress({ phase: folder.phase });
      if (!(await readBatch(helper, folder, batch, { ...context, progress }))) return false;
      done += bytesOf(batch);
    }
    return true;
  } catch (error) {
    if (!hasCode(error, 'restic.failed')) throw error;
    context.log.info(`All files of ${folder.path} are read. ${messageOf(error)}`);
    return false;
  }
}

const bytesOf = (files: readonly WantedFile[]) => files.reduce((sum, { size }) => sum + size, 0);

/** A file that does not fit into memory is a batch of its own. */
function batchesOf(files: readonly WantedFile[]): WantedFile[][] {
  const batches: WantedFile[][] = [];
  let open = { files: [] as WantedFile[], bytes: Infinity };
  for (const file of files) {
    const bytes = inBlocks(file.size);
    if (bytes > BATCH_BYTES) {
      batches.push([file]);
      continue;
    }
    if (open.bytes + bytes > BATCH_BYTES || open.files.length === BATCH_FILES) {
      open = { files: [], bytes: 0 };
      batches.push(open.files);
    }
    open.files.push(file);
    open.bytes += bytes;
  }
  return batches;
}

/** @returns whether restic has found each file */
async function readBatch(
  helper: Helper,
  { snapshot, path, phase }: Folder,
  batch: readonly WantedFile[],
  context: RunContext,
): Promise<boolean> {
  const { shell } = helper;
  const [first] = batch;
  if (first !== undefined && first.size > BATCH_BYTES) {
    const file = posix.join(path, rawToText(first.name));
    await readAllInHelper(helper, { snapshot, path: file, bytes: first.size, phase }, context);
    return true;
  }
  const patterns = new HelperList(shell, '/tmp/verified', context.signal);
  for (const { name } of batch) await patterns.add(patternLine(concatRaw('/', name)));
  await patterns.send();
  let found = 0;
  const selection = [`--include-file=${patterns.file}`, `--target=${IN_MEMORY}`];
  const reading = {
    purpose: 'read the files',
    args: ['restore', '--verbose=2', '--exclude-xattr=*', ...selection, `${snapshot}:${path}`],
    phase,
    ignoredError: OWNER_ERROR,
    onChanged: () => found++,
  };
  const deleting = { purpose: 'delete its copies', script: 'rm -rf "$1"', args: [IN_MEMORY] };
  await readInHelper(helper, reading, context).finally(() =>
    runScript(shell, deleting, context.signal),
  );
  return found === batch.length;
}
