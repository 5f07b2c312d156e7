import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { copyFile, mkdir, readFile } from 'node:fs/promises';
import { type ServerResponse, createServer } from 'node:http';
import { basename, join } from 'node:path';
import { ensureDebianPackage } from '../debian';
import { cacheFolder, ensureCachedFolder, removeFolder } from '../folders';
import { noLog } from '../log';
import { freePort } from '../ports';
import { installedNode, run } from '../processes';
import { ensureRestic } from '../storage/restic';

type Program = 'node' | 'restic';

const NODE = `node-${process.version}-linux-${process.arch}`;
const RESTIC = `restic_0.18.1_linux_${process.arch === 'x64' ? 'amd64' : process.arch}`;
const FILES = { node: `${NODE}.tar.gz`, restic: `${RESTIC}.bz2` };

/** Packs this machine's Node.js and restic as their makers do. */
export function ensureDownloads(): Promise<string> {
  return ensureCachedFolder(join(cacheFolder(), `downloads-${NODE}`), async (cwd) => {
    await mkdir(join(cwd, NODE, 'bin'), { recursive: true });
    await copyFile(installedNode(), join(cwd, NODE, 'bin/node'));
    await run('tar', ['-I', 'gzip -1', '-cf', FILES.node, NODE], { cwd });
    await removeFolder(join(cwd, NODE));
    await copyFile(await ensureRestic(), join(cwd, RESTIC));
    await run(await ensureDebianPackage('bzip2', 'bzip2', noLog), ['-1', RESTIC], { cwd });
  });
}

/**
 * Starts a stand-in for the download sites of Node.js and restic. It serves the real programs.
 *
 * @param resticZip is served as restic's build for Windows, instead of that for Linux
 */
export async function startDownloadSite(resticZip?: Buffer) {
  const faults: Partial<Record<Program, 'missing' | 'changed' | undefined>> = {};
  const respond = async (path: string, response: ServerResponse) => {
    // GitHub redirects to its storage.
    if (path.startsWith('/restic/'))
      return response.writeHead(302, { location: `/storage${path}` }).end();
    const program = path.startsWith('/node/') ? 'node' : 'restic';
    const sums = program === 'node' ? 'SHASUMS256.txt' : 'SHA256SUMS';
    const zip = program === 'restic' ? resticZip : undefined;
    const file = zip ? 'restic_0.18.1_windows_amd64.zip' : FILES[program];
    if (faults[program] === 'missing' || ![sums, file].includes(basename(path)))
      return response.writeHead(404).end();
    const bytes = zip ?? (await readFile(join(await ensureDownloads(), file)));
    if (basename(path) !== sums)
      return response.end(faults[program] === 'changed' ? bytes.subarray(1) : bytes);
    return response.end(`${createHash('sha256').update(bytes).digest('hex')}  ${file}\n`);
  };
  const server = createServer(({ url = '' }, response) => void respond(url, response));
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1').unref(), 'listening');
  return {
    port,
    faults,
    env: {
      CLUSTER_BACKUP_NODE_MIRROR: `http://127.0.0.1:${port}/node`,
      CLUSTER_BACKUP_RESTIC_MIRROR: `http://127.0.0.1:${port}/restic`,
    },
    stop: () => server.close().closeAllConnections(),
  };
}
