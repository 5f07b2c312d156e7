import { Readable } from 'node:stream';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import type { LeftOutTest } from '../../../databases/rehearse/site';
import type { Server } from '../../../databases/record';
import { type Shell, runCommand, scriptCommand } from '../../../databases/scripts';
import { databaseTypeOf } from '../../../databases/engines/types';
import { MOUNT } from '../data/helper/helperPod';
import { kubernetesErrors } from '../errors';
import receiveFiles from './receiveFiles.sh';

/** Each piece starts a process in the pod. */
const PIECE_BYTES = 4 << 20;
/** Each name in restic's tar begins with the folders of the claim's mount. */
const DEPTH = MOUNT.split('/').length - 1;

interface Target {
  server: Server;
  volume: string;
  isLeftOut?: LeftOutTest | undefined;
}

/** Writes restic's tar of a claim into a pod that has a database's image, and so no restic. */
export async function sendFiles(
  shell: Shell,
  tar: AsyncIterable<Buffer> | Iterable<Buffer>,
  { server, volume, isLeftOut }: Target,
  signal: AbortSignal,
): Promise<void> {
  const variables = {
    volume,
    depth: DEPTH,
    owner: `${server.uid}:${server.gid}`,
  };
  const command = scriptCommand(databaseTypeOf(server), variables, receiveFiles);
  const { code, errors } = await runCommand(
    shell,
    command,
    signal,
    Readable.from(withLengths(isLeftOut ? without(tar, isLeftOut) : tar), { objectMode: false }),
  );
  if (code !== 0)
    throw kubernetesErrors.commandFailed({
      message: `The files of a database were not unpacked in its temporary pod. ${errors}`,
    });
}

async function* without(tar: AsyncIterable<Buffer> | Iterable<Buffer>, isLeftOut: LeftOutTest) {
  const isNeeded = ({ path, size }: TarEntry) =>
    !isLeftOut(path.split('/').slice(DEPTH).join('/'), size);
  const picker = new EntryPicker(isNeeded, "restic's tar of a claim");
  for await (const chunk of tar) yield picker.push(chunk);
  yield picker.end();
}

async function* withLengths(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): AsyncGenerator<Buffer> {
  const piece: Buffer[] = [];
  let length = 0;
  function* flush() {
    yield Buffer.from(`${length}\n`);
    yield* piece.splice(0);
    length = 0;
  }
  for await (const chunk of chunks) {
    piece.push(chunk);
    if ((length += chunk.length) >= PIECE_BYTES) yield* flush();
  }
  if (length > 0) yield* flush();
  yield* flush();
}
