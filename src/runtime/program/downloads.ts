import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { rm } from '../../host/fs/retryingFs';
import { messageOf, throwIfCancelled } from '../../core/errors';
import { RESTIC_IMAGE } from '../../core/incremental/settings';
import type { RunContext } from '../../core/ports';
import { CURL_PROXY_RULES } from '../../host/network/proxy';
import { HttpClient, type HttpReply } from '../../systems/shared/http/client';
import { httpSettings } from '../../systems/shared/http/settings';
import { installErrors } from './errors';
import type { Environment } from '../../core/util/environment';

const NODE_MAJOR = 26;
const RESTIC_VERSION = RESTIC_IMAGE.replace(/^.*:/, '');
const MAX_LIST_BYTES = 1024 ** 2;
const MAX_PROGRAM_BYTES = 256 * 1024 ** 2;
const MAX_REDIRECTS = 5;

/** With the names of `process`. */
export interface Machine {
  platform: 'linux' | 'darwin';
  arch: 'x64' | 'arm64';
}

/** A maker's build. */
export interface Download {
  title: string;
  /** The address of the maker's list of checksums. The build is next to it. */
  checksums: string;
  /** How the name of its file ends. */
  ending: string;
}

export type InstallContext = Pick<RunContext, 'signal' | 'progress' | 'log'>;

export function nodeDownload({ platform, arch }: Machine, env: Environment): Download {
  const site = env['CLUSTER_BACKUP_NODE_MIRROR'] || 'https://nodejs.org/dist';
  return {
    title: `Node.js ${NODE_MAJOR}`,
    checksums: `${site}/latest-v${NODE_MAJOR}.x/SHASUMS256.txt`,
    ending: `-${platform}-${arch}.tar.gz`,
  };
}

export function resticDownload(
  { platform, arch }: Pick<NodeJS.Process, 'platform' | 'arch'>,
  env: Environment,
): Download {
  const site =
    env['CLUSTER_BACKUP_RESTIC_MIRROR'] || 'https://github.com/restic/restic/releases/download';
  return {
    title: `restic ${RESTIC_VERSION}`,
    checksums: `${site}/v${RESTIC_VERSION}/SHA256SUMS`,
    // Windows on ARM has no build of its own, and emulates this one.
    ending:
      platform === 'win32'
        ? '_windows_amd64.zip'
        : `_${platform}_${arch === 'x64' ? 'amd64' : arch}.bz2`,
  };
}

/** Without a login that the address of a mirror may have. */
export const siteOf = ({ checksums }: Download): string =>
  URL.canParse(checksums) ? new URL(checksums).host : 'a mirror whose address is not valid';

/**
 * Downloads a build into a folder, and returns its file if that has the published checksum.
 *
 * @throws `install.download`, `install.checksum`
 */
export async function downloadVerified(
  download: Download,
  folder: string,
  env: Environment,
  { signal, progress }: InstallContext,
): Promise<string> {
  const { title, checksums, ending } = download;
  const phase = `Downloading ${title}`;
  progress({ phase });
  try {
    const list = await get(
      new URL(checksums),
      { env, signal, maxBytes: MAX_LIST_BYTES },
      ({ body }) => text(body),
    );
    const [, published, name] =
      [...list.matchAll(/^([\da-f]{64}) [ *](\w[\w.-]*)$/gm)].find(([line]) =>
        line.endsWith(ending),
      ) ?? [];
    if (name === undefined) throw new Error(`Its list of checksums has no *${ending}.`);
    const file = join(folder, name);
    const hash = createHash('sha256');
    async function* hashed({ body, headers }: HttpReply) {
      const total = Number(headers['content-length']);
      let done = 0;
      for await (const chunk of body as AsyncIterable<Buffer>) {
        hash.update(chunk);
        progress({
          phase,
          done: (done += chunk.length),
          ...(total > 0 && { total }),
          unit: 'bytes',
        });
        yield chunk;
      }
    }
    await get(new URL(name, checksums), { env, signal, maxBytes: MAX_PROGRAM_BYTES }, (reply) =>
      pipeline(hashed(reply), createWriteStream(file)),
    );
    if (hash.digest('hex') === published) return file;
    await rm(file);
  } catch (cause) {
    throwIfCancelled(signal);
    throw installErrors.download({
      message: `${title} could not be downloaded from ${siteOf(download)}: ${messageOf(cause).replace(/\.$/, '')}.`,
      cause,
    });
  }
  throw installErrors.checksum({
    message: `The download of ${title} from ${siteOf(download)} does not have its published checksum.`,
  });
}

async function get<T>(
  first: URL,
  { env, ...request }: { env: Environment; signal: AbortSignal; maxBytes: number },
  read: (reply: HttpReply) => Promise<T>,
): Promise<T> {
  const timeouts = { connect: 15, headers: 60, idle: 60 };
  for (let url = first, redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    const endpoint = {
      address: url.origin,
      where: url.host,
      timeouts,
      proxyRules: CURL_PROXY_RULES,
    };
    const client = new HttpClient(httpSettings(endpoint, env));
    try {
      const reply = await client.get({
        ...request,
        path: url.pathname + url.search,
        accept: [301, 302, 303, 307, 308],
      });
      if (reply.status < 300) return await read(reply);
      reply.body.destroy();
      url = new URL(reply.headers['location'] ?? '', url);
      if (![first.protocol, 'https:'].includes(url.protocol))
        throw new Error('It redirects to an address without TLS.');
    } finally {
      await client.close();
    }
  }
  throw new Error('It redirects too often.');
}
