import { chmod, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, exists, ensureCachedFolder } from '../folders';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';
import { findOnPath } from '../processes';

/** The paths of GnuPG 2.4 and Sequoia. */
export interface NewerGpg {
  gpg: string;
  sq: string;
}

const suite = 'trixie';
/** Includes all their libraries, because this machine's are older. */
const packages = [
  'gpg',
  'gpg-agent',
  'sq',
  'libc6',
  'libgcc-s1',
  'libassuan9',
  'libbz2-1.0',
  'libgcrypt20',
  'libgmp10',
  'libgpg-error0',
  'libhogweed6t64',
  'libnettle8t64',
  'libnpth0t64',
  'libreadline8t64',
  'libsqlite3-0',
  'libssl3t64',
  'libtinfo6',
  'libzstd1',
  'zlib1g',
];

let cachedPrograms: Promise<NewerGpg> | undefined;

/** Returns the programs of a newer Debian, unpacked into the cache folder. They also run on an older Debian. */
export function ensureNewerGpg(log: Log = noLog): Promise<NewerGpg> {
  cachedPrograms ??= downloadNewerGpg(log);
  cachedPrograms.catch(() => (cachedPrograms = undefined));
  return cachedPrograms;
}

async function downloadNewerGpg(log: Log): Promise<NewerGpg> {
  const folder = join(cacheFolder(), 'gpg-2.4');
  const programs = { gpg: join(folder, 'gpg'), sq: join(folder, 'sq') };
  if (await exists(folder)) return programs;
  if (!(await isDebian()) || findOnPath('dpkg') === undefined) {
    throw new MissingPart('gpg 2.4 and sq', 'They are fetched from Debian packages only.');
  }
  log(`Fetching gpg 2.4 and sq from Debian ${suite}`);
  try {
    await ensureCachedFolder(folder, async (draft) => {
      await unpackFromSuite(suite, packages, draft);
      for (const name of await readdir(draft)) {
        if (name !== 'root') await rm(join(draft, name), { recursive: true });
      }
      for (const program of ['gpg', 'gpg-agent', 'sq']) await writeWrapperScript(draft, program);
    });
  } catch (error) {
    throw new MissingPart('gpg 2.4 and sq', `Debian's could not be had: ${String(error)}`);
  }
  return programs;
}

/**
 * Writes a script that starts a program with the libraries and loader of its own release, and gpg with its own agent.
 */
async function writeWrapperScript(folder: string, program: string): Promise<void> {
  const path = join(folder, program);
  const agent = program === 'gpg' ? '--agent-program "$here/gpg-agent" ' : '';
  const text = `#!/bin/sh
here=$(dirname "$0")
lib=$(echo "$here"/root/usr/lib/*-linux-gnu*)
exec "$lib"/ld-linux*.so.* --library-path "$lib" "$here/root/usr/bin/${program}" ${agent}"$@"
`;
  await writeFile(path, text);
  await chmod(path, 0o755);
}
