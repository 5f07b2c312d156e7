import { isUtf8 } from 'node:buffer';
import { isTar } from '../../archives/tar/tarHeaders';
import { tryParse } from '../../core/util/catchErrors';
import { gunzipStart } from './raft/product';

export interface GenericFile {
  title: string;
  next: string;
  /** A backup may be inside. */
  isWrapper?: true;
}

const GZIP = '\x1f\x8b';
const GET_ORIGINAL = 'If it should be a backup, get the original file.';

const wrapper = (title: string, verb: string, command: string): GenericFile => ({
  title,
  next: `${verb} with "${command}". If that gives a backup, use that file.`,
  isWrapper: true,
});

const WRAPPERS_BY_START = Object.entries({
  [GZIP]: wrapper('gzip file', 'Decompress it', 'gzip -dc FILE > NEW'),
  'PK\x03\x04': wrapper('zip archive', 'Unpack it', 'unzip FILE'),
  '7z\xbc\xaf': wrapper('7-Zip archive', 'Unpack it', '7z x FILE'),
  '\xfd7zXZ': wrapper('file compressed with xz', 'Decompress it', 'xz -dc FILE > NEW'),
  '\x28\xb5\x2f\xfd': wrapper('Zstandard file', 'Decompress it', 'zstd -dc FILE > NEW'),
  BZh: wrapper('bzip2 file', 'Decompress it', 'bzip2 -dc FILE > NEW'),
});

/** Says what a file is that no format reads, and how to get a backup from it. */
export function describeGenericFile(head: Buffer): GenericFile {
  const start = head.toString('latin1', 0, 1024);
  if (isTar(head)) return wrapper('tar archive', 'Unpack it', 'tar -xf FILE');
  const content = tryParse(() => gunzipStart(head, 2048));
  if (content !== undefined && isTar(content))
    return wrapper('tar archive in a gzip file', 'Unpack it', 'tar -xzf FILE');
  if (content?.toString('latin1', 0, 2) === GZIP)
    return wrapper('file compressed with gzip twice', 'Decompress it once', 'gzip -dc FILE > NEW');
  const [, known] = WRAPPERS_BY_START.find(([magic]) => start.startsWith(magic)) ?? [];
  if (known !== undefined) return known;
  // A checksum or a token has the same characters, but is shorter.
  if (/^[A-Za-z0-9+/]{60}[A-Za-z0-9+/=\r\n]{200,}$/.test(start))
    return wrapper('text file in Base64', 'Decode it', 'base64 --decode < FILE > NEW');
  if (/^\s*<(!doctype html|html)/i.test(start))
    return {
      title: 'web page, such as a login page',
      next: 'Log in, and download the backup again.',
    };
  if (/^\s*ID:\s+\w+\s+Name:\s+\S+\s+(Labels|Service Mode):/.test(start))
    return {
      title: 'summary from "docker service inspect --pretty"',
      next: 'Run that command without --pretty, and use its output.',
    };
  return { title: isText(head) ? 'text file' : 'file of an unknown kind', next: GET_ORIGINAL };
}

export function isText(head: Buffer): boolean {
  // The last character may be cut.
  const end = head.findLastIndex((byte) => byte < 0x80) + 1;
  return end > 0 && !head.includes(0) && isUtf8(head.subarray(0, end));
}
