import { randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtemp, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { pack } from 'tar-stream';
import { rm } from '../../host/fs/retryingFs';
import { hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import type { Build } from '../../runtime/program/build';
import {
  type Download,
  type InstallContext,
  downloadVerified,
} from '../../runtime/program/downloads';
import { installErrors } from '../../runtime/program/errors';
import placeRestic from '../../runtime/program/placeRestic.sh';
import { NO_EXEC_STEP } from '../errors';
import { type ServerLogin, lastLinesOf } from '../login';
import { NOT_EXECUTABLE } from '../loginErrors';
import { serverScript } from '../serverScript';
import placeBuild from './placeBuild.sh';
import placeNode from './placeNode.sh';
import type { InstallPlan } from './planInstall';
import receive from './receive.sh';

/**
 * Carries out a plan. This machine downloads, so the server needs no internet. Cancelling closes the login.
 *
 * @returns the warnings, which are also logged
 * @throws `install.*`, `server.*`
 */
export async function install(
  login: ServerLogin,
  { build, node, restic }: InstallPlan,
  context: InstallContext,
): Promise<{ warnings: string[] }> {
  const { signal, log } = context;
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-install-'));
  const warnings: string[] = [];
  const add = async (download: Download, script: string) => {
    const file = await downloadVerified(download, folder, login.options.env, context);
    await send(login, { title: download.title, file, script }, context);
  };
  const cancel = () => login.close();
  signal.addEventListener('abort', cancel);
  try {
    if (node) await add(node, placeNode);
    if (build) {
      const file = await packBuild(build, join(folder, 'build.tar.gz'));
      const output = await send(
        login,
        { title: 'Cluster Backup', file, script: placeBuild },
        context,
      );
      // The build reports the schedules that still run an older program, but lacks the server's name.
      const setup = `cluster-backup --server ${login.server.name} agent start`;
      if (output !== '') warnings.push(`${output} To set up the schedules, run "${setup}".`);
    }
    if (restic)
      await add(restic, placeRestic).catch((error: unknown) => {
        if (!hasCode(error, /^install\./)) throw error;
        warnings.push(
          `${messageOf(error)} Only incremental backups need restic. To try again, update the server.`,
        );
      });
  } finally {
    signal.removeEventListener('abort', cancel);
    await rm(folder, { recursive: true, force: true });
  }
  for (const warning of warnings) log.warn(warning);
  return { warnings };
}

async function packBuild({ distFolder, files }: Build, archive: string): Promise<string> {
  const tar = pack();
  const addFiles = async () => {
    for (const name of files) {
      const path = join(distFolder, name);
      // tar warns of a time that is ahead of the server's clock.
      const header = { name, size: (await stat(path)).size, mtime: new Date('2000-01-01') };
      await pipeline(createReadStream(path), tar.entry(header));
    }
    tar.finalize();
  };
  await Promise.all([
    addFiles(),
    pipeline(tar, createGzip({ level: 3 }), createWriteStream(archive)),
  ]);
  return archive;
}

/** Sends a file to a script, and returns the end of what that has printed. */
async function send(
  login: ServerLogin,
  { title, file, script }: { title: string; file: string; script: string },
  { signal, progress }: InstallContext,
): Promise<string> {
  throwIfCancelled(signal);
  const { size: total } = await stat(file);
  async function* content() {
    let done = 0;
    for await (const chunk of createReadStream(file, {
      highWaterMark: 1 << 18,
    }) as AsyncIterable<Buffer>) {
      yield chunk;
      progress({
        phase: `Installing ${title}`,
        done: (done += chunk.length),
        total,
        unit: 'bytes',
      });
    }
  }
  const variables = { bytes: total, id: randomUUID(), name: basename(file) };
  const { code, output } = await login.run(serverScript([receive, script], variables), content());
  if (code === 0) return lastLinesOf(output);
  throw installErrors.failed({
    message: `${title} could not be installed on the server ${login.server.name}: ${lastLinesOf(output).replace(/\.$/, '')}.`,
    ...(code === NOT_EXECUTABLE && { next: NO_EXEC_STEP }),
    ...(output.includes('libatomic') && {
      next: "Install libatomic1 (or libatomic) with the system's package manager, and try again.",
    }),
    ...(output.includes('GLIBC') && {
      next: "The system is too old for this build. Install Node.js with the system's package manager, and try again.",
    }),
  });
}
