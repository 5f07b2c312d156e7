import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, mkdtemp } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createInflateRaw } from 'node:zlib';
import { rename, rm } from '../../host/fs/retryingFs';
import { isClusterBackupError, messageOf, throwIfCancelled } from '../../core/errors';
import { downloadedRestic } from '../../restic/program';
import { shellScript } from '../../text/script';
import { runProgram } from '../../host/programs/runProgram';
import { downloadVerified, type InstallContext, resticDownload } from './downloads';
import { installErrors } from './errors';
import placeRestic from './placeRestic.sh';

const ZIP_HEADER_BYTES = 30;

/**
 * Downloads restic for this machine's user. It replaces an earlier download only if it runs.
 *
 * @throws `install.*`
 */
export async function getRestic(
  context: InstallContext,
  machine: Pick<NodeJS.Process, 'platform' | 'arch'> = process,
): Promise<{ title: string; file: string }> {
  const download = resticDownload(machine, process.env);
  const { title } = download;
  const file = downloadedRestic(machine.platform);
  const run = async (program: string, args: string[]) => {
    const { stderr, failure } = await runProgram(program, args, { signal: context.signal });
    if (failure !== undefined) throw new Error(stderr.trim() || `${program} ${failure}.`);
  };
  let folder: string | undefined;
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    folder = await mkdtemp(`${file}-`);
    const archive = await downloadVerified(download, folder, process.env, context);
    context.progress({ phase: `Unpacking ${title}` });
    if (machine.platform === 'win32') {
      const program = join(folder, 'restic.exe');
      await unzipOnlyFile(archive, program);
      await run(program, ['version']);
      await rename(program, file);
    } else {
      await run('/bin/sh', ['-c', shellScript([placeRestic], { archive, folder })]);
      await rename(join(folder, 'bin/restic'), file);
    }
    return { title, file };
  } catch (cause) {
    throwIfCancelled(context.signal);
    if (isClusterBackupError(cause)) throw cause;
    throw installErrors.failed({
      message: `${title} could not be installed as ${file}: ${messageOf(cause)}`,
      cause,
    });
  } finally {
    if (folder !== undefined) await rm(folder, { recursive: true, force: true });
  }
}

/** The header ends with the lengths of the name and of the extra field, which precede the data (APPNOTE.TXT, 4.3.7). */
async function unzipOnlyFile(archive: string, file: string): Promise<void> {
  const header = await buffer(createReadStream(archive, { end: ZIP_HEADER_BYTES - 1 }));
  const start = ZIP_HEADER_BYTES + header.readUInt16LE(26) + header.readUInt16LE(28);
  await pipeline(
    createReadStream(archive, { start }),
    createInflateRaw(),
    createWriteStream(file, { mode: 0o755 }),
  );
}
