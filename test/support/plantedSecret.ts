/** Looks for a secret that a test has put into its cluster, as someone without the passphrase could. */
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { constants, gunzipSync, inflateRawSync } from 'node:zlib';
import { encodingsOf } from './exposure';

const GZIP_START = Buffer.from([0x1f, 0x8b, 0x08]);
const GZIP_HEADER_BYTES = 10;
const TOLERANT = { finishFlush: constants.Z_SYNC_FLUSH };

function attempt(inflate: () => Buffer): Buffer | undefined {
  try {
    return inflate();
  } catch {
    return undefined;
  }
}

/** Yields the content of each gzip stream in the bytes, such as the compressed members of a tar file. */
function* inflatedParts(bytes: Buffer): Generator<Buffer> {
  for (let at = bytes.indexOf(GZIP_START); at >= 0; at = bytes.indexOf(GZIP_START, at + 1)) {
    const rest = bytes.subarray(at);
    // gunzip refuses what follows a stream, and the raw reader can't skip a header with a file name.
    const part =
      attempt(() => gunzipSync(rest, TOLERANT)) ??
      attempt(() => inflateRawSync(rest.subarray(GZIP_HEADER_BYTES), TOLERANT));
    if (part !== undefined) yield part;
  }
}

function contains(bytes: Buffer, forms: readonly string[]): boolean {
  if (forms.some((form) => bytes.includes(form))) return true;
  for (const part of inflatedParts(bytes)) if (contains(part, forms)) return true;
  return false;
}

/** Returns the names of the contents that have the secret: plain, as hex or Base64, or compressed. */
export function namesWithSecret(
  secret: string,
  contents: Iterable<readonly [name: string, content: Buffer | string]>,
): string[] {
  const forms = encodingsOf([secret]);
  return [...contents]
    .filter(([, content]) => contains(Buffer.from(content), forms))
    .map(([name]) => name)
    .sort();
}

/** Like `namesWithSecret`, for all files below a folder. Returns their paths in that folder. */
export async function filesWithSecret(secret: string, folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  const read = async (path: string) => [relative(folder, path), await readFile(path)] as const;
  return namesWithSecret(secret, await Promise.all(paths.map(read)));
}
