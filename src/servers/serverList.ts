import { join } from 'node:path';
import { getNodeValue, type Node } from 'jsonc-parser';
import * as z from 'zod';
import { rm } from '../host/fs/retryingFs';
import { configErrors } from '../core/config/configErrors';
import { type UserFolders, serverListFile } from '../host/environment/userFolders';
import { readConfigText } from '../runtime/setup/configFiles';
import { editConfig } from '../core/config/edit';
import { lineCounter, nodeAt, parseJsonc, type TextProblem } from '../core/config/textFile';
import { encodeText } from '../core/util/textEncoding';
import { type ClusterBackupError, isClusterBackupError } from '../core/errors';
import { tryReadJsonRecord, jsonRecordText, writePrivateFile } from '../host/fs/jsonRecord';
import { parseServerAddress } from './address';
import { serverClustersSchema, serverIdentitySchema } from './protocol';

// The servers belong to the user, so no workspace can add one. The editor and the command line share these files.

const serverSchema = z.object(
  {
    name: z
      .string('The server needs a "name" in quotes.')
      .regex(
        /^\w[\w.-]{0,99}$/,
        'A name has up to 100 letters, digits, "_", "." and "-", and starts with neither "." nor "-".',
      ),
    address: z.string('The server needs an "address", such as "ssh://USER@HOST".'),
  },
  'Write a server as {"name": "NAME", "address": "ssh://USER@HOST"}.',
);
export type Server = z.infer<typeof serverSchema>;

const contactSchema = z.object({
  at: z.iso.datetime(),
  clusters: serverClustersSchema,
  /** The machine that has had these clusters. */
  machine: serverIdentitySchema.shape.machine,
  /** Who has last responded. */
  identity: serverIdentitySchema.optional(),
});
/** When a server last responded, and where its copies are. */
export type LastContact = z.infer<typeof contactSchema>;

type Folders = Pick<UserFolders, 'configFile' | 'state'>;

/** The folder for all that this machine remembers of a server. */
export const serverStateFolder = ({ state }: Folders, { name }: Server): string =>
  join(state, 'servers', name);

export interface ServerList {
  /** The valid ones. */
  servers: Server[];
  /** The first reason why there may be more. */
  problem?: TextProblem & { line: number; error: ClusterBackupError };
}

/** A mistake in the file hides no other server. */
export async function readServerList(folders: Folders): Promise<ServerList> {
  const file = serverListFile(folders);
  try {
    return parseServerList((await readConfigText(file))?.text ?? '[]', file);
  } catch (error) {
    if (!isClusterBackupError(error)) throw error;
    return { servers: [], problem: { offset: 0, line: 1, message: error.message, error } };
  }
}

function parseServerList(text: string, file: string): ServerList {
  const { tree, problems } = parseJsonc(text);
  let rows: Node[] = [];
  if (tree?.type === 'array') rows = tree.children ?? [];
  else
    problems.push({
      offset: 0,
      message: 'This is not a list of servers. Write them between [ and ].',
    });
  const servers = rows.flatMap((row) => {
    const { data, error } = serverSchema.safeParse(getNodeValue(row));
    for (const { path, message } of error?.issues ?? [])
      problems.push({ offset: (nodeAt(row, path.map(String)) ?? row).offset, message });
    return data ?? [];
  });
  const [first] = problems;
  if (first === undefined) return { servers };
  const line = lineCounter(text)(first.offset);
  const error = configErrors.invalid({ message: `${file}:${line}: ${first.message}` });
  return { servers, problem: { ...first, line, error } };
}

/** @throws `config.unreadable`, `config.invalid`: a list that can't be read is not an empty one */
export async function readServers(folders: Folders): Promise<Server[]> {
  const { servers, problem } = await readServerList(folders);
  if (problem !== undefined) throw problem.error;
  return servers;
}

/** Keeps the file's comments and encoding. @param row -1 adds one @param server undefined removes the row */
async function editRow(folders: Folders, row: number, server: Server | undefined): Promise<void> {
  const file = serverListFile(folders);
  const { text = '[]\n', mark = null } = (await readConfigText(file)) ?? {};
  await writePrivateFile(file, encodeText({ text: editConfig(text, [row], server), mark }));
}

/** Returns the listed server with this address, or else a new one with a free name. @throws `server.badAddress` */
export function serverAt(address: string, servers: readonly Server[]): Server {
  const parsed = parseServerAddress(address);
  const proposed =
    parsed.name
      .replace(/[^\w.-]+/g, '-')
      .replace(/^\W+/, '')
      .slice(0, 90) || 'server';
  const taken = new Set(servers.map((server) => server.name.toLowerCase()));
  let name = proposed;
  for (let number = 2; taken.has(name.toLowerCase()); number++) name = `${proposed}-${number}`;
  return servers.find((server) => server.address === parsed.text) ?? { name, address: parsed.text };
}

export async function addServer(folders: Folders, server: Server): Promise<void> {
  const servers = await readServers(folders);
  if (!servers.some(({ name }) => name === server.name)) await editRow(folders, -1, server);
}

/** Changes nothing on the server. */
export async function removeServer(folders: Folders, server: Server): Promise<void> {
  const rows = [...(await readServers(folders)).entries()];
  for (const [row, { name }] of rows.reverse())
    if (name === server.name) await editRow(folders, row, undefined);
  // A window that is still connected may be writing its last contact.
  await rm(serverStateFolder(folders, server), { recursive: true, force: true, maxRetries: 5 });
}

const contactFile = (folders: Folders, server: Server) =>
  join(serverStateFolder(folders, server), 'contact.json');

export function readLastContact(folders: Folders, server: Server) {
  return tryReadJsonRecord(contactFile(folders, server), contactSchema);
}

/** Returns the earlier entry of the list that has led to the same server at the last contacts, under another address. */
export async function earlierEntryOf(
  folders: Folders,
  server: Server,
): Promise<Server | undefined> {
  const instanceOf = async (listed: Server) =>
    (await readLastContact(folders, listed))?.identity?.instance;
  const instance = await instanceOf(server);
  if (!instance) return undefined;
  for (const listed of await readServers(folders)) {
    if (listed.name === server.name) break;
    if ((await instanceOf(listed)) === instance) return listed;
  }
  return undefined;
}

/** A server without clusters may have been installed again, and then the earlier locations matter most. So they stay. */
export async function recordContact(
  folders: Folders,
  server: Server,
  current: LastContact['clusters'] = [],
  welcome?: LastContact['identity'],
): Promise<void> {
  const last = await readLastContact(folders, server);
  const identity = welcome ? serverIdentitySchema.parse(welcome) : last?.identity;
  const clusters = current.length > 0 ? current : (last?.clusters ?? []);
  const machine = current.length > 0 ? identity?.machine : last?.machine;
  const contact = { at: new Date().toISOString(), clusters, machine, identity };
  await writePrivateFile(contactFile(folders, server), jsonRecordText(contact, 2));
}
