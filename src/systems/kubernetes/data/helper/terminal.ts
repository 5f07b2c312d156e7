import { Readable } from 'node:stream';
import * as z from 'zod';
import type { TerminalSize } from '../../../../core/ports';
import { shellWord } from '../../../../text/escape';
import type { RunningTerminal, TerminalRequest } from '../../../../databases/rehearse/site';
import { parseJson } from '../../../../core/util/parseJson';
import type { KubernetesClient } from '../../connection/client';
import { kubernetesErrors } from '../../errors';
import {
  closeWithOutput,
  connect,
  type Container,
  runScript,
  sendAll,
  shellIn,
  STATUS,
  STDOUT,
} from './exec';

const RESIZE = 4;
/** A long command fits neither the URL nor a line of a terminal. */
const COMMAND_FILE = '/tmp/cluster-backup-client';

const statusSchema = z.object({
  status: z.string(),
  details: z
    .object({ causes: z.array(z.object({ reason: z.string(), message: z.string() })) })
    .optional(),
});

/** Runs a command with a terminal, in a container that can write to /tmp. */
export async function terminalIn(
  client: KubernetesClient,
  target: Container,
  { command, size, input, signal }: Omit<TerminalRequest, 'user'>,
): Promise<RunningTerminal> {
  const script = `exec ${command.map(shellWord).join(' ')}`;
  await runScript(shellIn(client, target), [`printf %s "$0" >${COMMAND_FILE}`, script], signal);
  const socket = await connect(client, target, ['sh', COMMAND_FILE], signal, 'tty');
  const output = new Readable({ read: () => socket.resume() });
  let code: number | undefined;
  socket.on('message', (message: Buffer) => {
    const bytes = message.subarray(1);
    if (message[0] === STDOUT && !output.push(bytes)) socket.pause();
    if (message[0] === STATUS) code ??= exitCodeOf(bytes.toString());
  });
  socket.once('close', () => {
    const message = `The connection to the pod ${target.pod} was closed.`;
    if (code === undefined) output.destroy(kubernetesErrors.commandFailed({ message }));
    else output.push(null);
  });
  const cancel = closeWithOutput(socket, input, output, signal);
  const resize = ({ columns: Width, rows: Height }: TerminalSize) =>
    new Promise<void>((sent) => {
      const text = JSON.stringify({ Width, Height });
      socket.send(Buffer.concat([Buffer.of(RESIZE), Buffer.from(text)]), () => sent());
    });
  await resize(size);
  if (signal.aborted) cancel();
  sendAll(input, socket).catch(() => undefined);
  socket.resume();
  return { output, resize, end: () => Promise.resolve({ code: code ?? -1 }) };
}

function exitCodeOf(text: string): number | undefined {
  const { status, details } = parseJson(text, statusSchema) ?? {};
  if (status === 'Success') return 0;
  const cause = details?.causes.find(({ reason }) => reason === 'ExitCode');
  return cause && Number(cause.message);
}
