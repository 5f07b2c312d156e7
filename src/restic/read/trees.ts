import { isUtf8 } from 'node:buffer';
import { posix } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import * as z from 'zod';
import {
  bytesToRaw,
  type RawName,
  rawPosix,
  rawToBytes,
  type TextName,
  textToRaw,
} from '../../core/util/fileName';
import type { DataChild, DataFolder, DataPath } from '../../core/ports';
import { tryParse } from '../../core/util/catchErrors';
import { parseJson } from '../../core/util/parseJson';
import { resticErrors } from '../errors';
import type { Repository } from '../repository';
import { inodeOf, matchSchema, TYPES, unixMode } from './entries';

type Place = Omit<DataPath, 'repository'>;

/** From restic's doc/design.rst, "Trees and Data". */
const nodeSchema = matchSchema.omit({ path: true }).extend({
  name: z.string(),
  linktarget_raw: z.string().optional(),
  device: z.int().nonnegative().default(0),
  extended_attributes: z
    .array(z.object({ name: z.string(), value: z.string().nullable() }))
    .default([]),
  subtree: z.hash('sha256').optional(),
});

/** The output is one line. An attribute has a name too, but no type. */
const NODE_START = /(?=\{"name":"(?:[^"\\]|\\.)*","type":)/;
/** A large file has millions of chunk IDs, so they are dropped before parsing. */
const CHUNK_ID = /(?<=[[,])"[0-9a-f]{64}",/g;
const MAX_NODE_LENGTH = 16 << 20;
const PURPOSE = 'list a folder of';

/** As `DataReader.children`. */
export async function* listChildren(
  repository: Repository,
  at: Place,
  below: RawName,
  signal: AbortSignal,
): AsyncGenerator<DataChild & { subtree: string | undefined }> {
  const args = ['cat', '--no-lock', ...(await treeArguments(repository, at, below, signal))];
  for await (const text of splitNodes(repository.stream(args, { purpose: PURPOSE, signal }))) {
    if (text.startsWith('{"nodes":')) continue;
    const child = parseNode(text);
    if (child === undefined) throw unreadableError(at);
    yield child;
  }
}

/** An argument must be UTF-8, so any other folder is named by its ID. */
async function treeArguments(
  repository: Repository,
  at: Place,
  below: RawName,
  signal: AbortSignal,
): Promise<string[]> {
  const bytes = rawToBytes(below);
  if (isUtf8(bytes)) return ['tree', `${at.snapshot}:${posix.join(at.path, bytes.toString())}`];
  for await (const { name, subtree } of listChildren(
    repository,
    at,
    rawPosix.dirname(below),
    signal,
  ))
    if (name === rawPosix.basename(below) && subtree !== undefined) return ['blob', subtree];
  throw unreadableError(at);
}

function unreadableError({ snapshot }: Place): Error {
  return resticErrors.failed({
    message: `restic could not list a folder of snapshot ${snapshot.slice(0, 8)}.`,
  });
}

async function* splitNodes(output: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new StringDecoder();
  let rest = '';
  for await (const chunk of output) {
    const texts = (rest + decoder.write(chunk)).replace(CHUNK_ID, '').split(NODE_START);
    rest = texts.pop() ?? '';
    for (const text of texts) yield text.replace(/,$/, '');
    if (rest.length > MAX_NODE_LENGTH) break;
  }
  yield rest.replace(/\]\}\s*$/, '');
}

function parseNode(text: string) {
  const data = parseJson(text, nodeSchema);
  const name = data && tryParse(() => unquote(data.name));
  if (data === undefined || name === undefined) return undefined;
  const { linktarget, linktarget_raw: raw, extended_attributes: attributes, ...rest } = data;
  const link = raw === undefined ? Buffer.from(linktarget) : Buffer.from(raw, 'base64');
  return {
    ...rest,
    name,
    type: TYPES[data.type],
    mode: unixMode(data.mode),
    inode: inodeOf(text),
    link: bytesToRaw(link),
    device: deviceNumbers(data.device),
    xattrs: new Map(attributes.map((one) => [one.name, Buffer.from(one.value ?? '', 'base64')])),
    subtree: data.subtree,
  };
}

/** Linux has 12 bits for the major number, in the middle of the minor's 20. */
function deviceNumbers(device: number): string {
  return `${(device >>> 8) & 0xfff}:${(device & 0xff) | ((device >>> 12) & 0xfff00)}`;
}

/** Reverses Go's strconv.Quote. */
function unquote(name: TextName): RawName {
  return textToRaw(name).replace(/\\(x\w{2}|u\w{4}|U\w{8}|.)/g, (_, code) => {
    const control = '\x07\b\f\n\r\t\v'['abfnrtv'.indexOf(code)];
    if (code.length === 1) return control === undefined ? code : textToRaw(control);
    const value = parseInt(code.slice(1), 16);
    return code.startsWith('x')
      ? bytesToRaw(Buffer.of(value))
      : textToRaw(String.fromCodePoint(value));
  });
}

/** As `DataReader.foldersDownTo`. */
export async function listFoldersDownTo(
  repository: Repository,
  { snapshot, path }: Place,
  signal: AbortSignal,
): Promise<DataFolder[]> {
  const paths = path.split('/').map((_, at, parts) => parts.slice(0, at + 1).join('/'));
  const found: DataFolder[] = [];
  const args = ['ls', '--no-lock', snapshot, '/', ...paths.slice(1, -1)];
  await repository.run(args, { purpose: PURPOSE, signal }, (line) => {
    const data = parseJson(line, matchSchema);
    if (data?.type === 'dir' && paths.includes(data.path))
      found.push({ ...data, mode: unixMode(data.mode) });
  });
  return found;
}
