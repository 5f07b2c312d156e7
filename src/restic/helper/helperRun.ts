import { Duplex, PassThrough, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { readSmallFile } from '../../host/fs/smallFile';
import { isRemote } from '../../core/copies/copyAddress';
import type { HelperShell } from '../../core/ports';
import { systemTrustFile } from '../../host/network/authorities';
import { accessTo, type ResticAccess } from '../access';
import { markProcess } from '../processMarks';
import { lineSplitter } from '../output';
import type { Repository } from '../repository';
import { CA_FILE, RESTIC_SCRIPT, STARTING, TUNNEL_ARGS } from './helperScripts';

/** Long enough to transfer restic's five open packs at half a megabit per second. */
export const STALL_MINUTES = 30;

interface HelperRun {
  args: readonly string[];
  onLine: (line: string) => void;
  /** Gets restic's process ID in the helper. */
  onStart?: ((pid: number) => void) | undefined;
  /** Serves a repository that is in a folder. */
  serve: (connection: Duplex) => void;
  signal: AbortSignal;
}

/** Runs restic in a helper container, and returns its exit code. */
export async function runInHelper(
  { repository, shell }: { repository: Repository; shell: HelperShell },
  { args, onLine, onStart, serve, signal }: HelperRun,
): Promise<number> {
  const { place } = repository;
  const { address } = place;
  const access = await prepareAccess(address, shell, signal);
  const env = { ...access.env, RESTIC_PASSWORD: repository.password, RESTIC_PROGRESS_FPS: '2' };
  const input = new PassThrough();
  for (const [name, value] of Object.entries(env)) input.write(`${name}=${value}\n`);
  input.write('\n');
  const command = ['sh', '-c', RESTIC_SCRIPT, 'sh', ...access.args, ...args];
  let restic: { host: string; pid: number } | undefined;
  let marked: ReturnType<typeof markProcess> | undefined;
  const onErrorOutput = lineSplitter((line) => {
    if (restic !== undefined || !line.startsWith(STARTING)) {
      onLine(line);
      return;
    }
    const [pid, host = ''] = line.slice(STARTING.length).split(' ');
    restic = { host, pid: Number(pid) };
    onStart?.(restic.pid);
    if (!args.includes('--no-lock'))
      marked = markProcess(place, { ...restic, where: isRemote(address) ? 'node' : 'cutOff' });
  });
  const running = await shell({ command, input, onErrorOutput, signal });
  if (isRemote(address)) running.output.resume();
  else serve(connectionOf(running.output, input));
  await finished(running.output).finally(() => running.output.destroy());
  const { code } = await running.end();
  if (restic === undefined || marked === undefined) return code;
  await (
    await marked
  )(signal);
  if (code !== 0) await markProcess(place, { ...restic, where: 'cutOff' });
  return code;
}

async function prepareAccess(
  address: string,
  shell: HelperShell,
  signal: AbortSignal,
): Promise<ResticAccess> {
  if (!isRemote(address)) return { env: { RESTIC_REPOSITORY: 'rclone:' }, args: TUNNEL_ARGS };
  const { env, args, caFile } = await accessTo(address);
  if (env['RESTIC_REPOSITORY']?.startsWith('s3:http://')) return { env, args };
  const pem = await (caFile === undefined ? systemTrustFile() : readSmallFile(caFile));
  // Not every shell can signal the end of the input.
  const command = ['sh', '-c', `head -c ${pem.length} > ${CA_FILE}`];
  await finished((await shell({ command, input: Readable.from([pem]), signal })).output.resume());
  return { env: { ...env, RESTIC_CACERT: CA_FILE }, args };
}

/** Closing it closes neither stream, because restic's last messages arrive after the end of the tunnel. */
function connectionOf(output: Readable, input: PassThrough): Duplex {
  const connection = new Duplex({
    read: () => void output.resume(),
    // HTTP/2 writes each frame of 16 KiB and its header separately, and each write would become a message.
    writev: (writes, done) =>
      void input.write(Buffer.concat(writes.map(({ chunk }) => chunk as Buffer)), () => done()),
  });
  connection.once('close', () => output.resume());
  output.on('data', (chunk: Buffer) => {
    if (!connection.destroyed && !connection.push(chunk)) output.pause();
  });
  output.once('close', () => connection.destroy());
  return connection;
}
