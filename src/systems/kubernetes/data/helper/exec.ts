import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { WebSocket } from 'ws';
import { abortError } from '../../../../core/errors';
import type { HelperShell } from '../../../../core/ports';
import { asError } from '../../../../core/util/catchErrors';
import { shellWord } from '../../../../text/escape';
import { urlOf } from '../../objects/resource';
import { reasonOf } from '../../api/responses';
import type { KubernetesClient } from '../../connection/client';
import { kubernetesErrors } from '../../errors';
import { PODS } from '../../objects/pods';
import { EndMark } from './endMark';

const STDIN = 0;
export const STDOUT = 1;
const STDERR = 2;
export const STATUS = 3;
const MAX_MESSAGE_BYTES = 256 << 10;
const KEPT_ERROR_LENGTH = 1000;
/** Load balancers close a connection on which nothing is sent. */
const PING_MS = 20_000;

/**
 * Kubernetes drops the output that is still on its way when a process ends, and reports success. So the shell marks the
 * end, and then waits until we have read the mark and close the connection. Both streams get it, because one can overtake
 * the other.
 */
const WRAPPER = `"$@"; code=$?; for to in 1 2; do printf '\\001%s%03d' "$0" $code >&$to; done; while read -r _; do :; done`;

/** The command is a part of the URL, which proxies limit to some 8 kB. */
const MAX_QUERY_LENGTH = 4000;
/** Reads a longer one from the first line of the input. Unlike `head`, `read` takes no byte more. */
const READ_COMMAND = `IFS= read -r words && nl='\n' && eval "set -- $words" || exit; `;

class ConnectionCut extends Error {}

/** Whether the connection was closed before the end of a command, for example by a proxy. */
export function wasCut(error: unknown): boolean {
  return error instanceof ConnectionCut || (error instanceof Error && wasCut(error.cause));
}

function commandLine(command: readonly string[]): Buffer {
  return Buffer.from(`${command.map(shellWord).join(' ').replaceAll('\n', `'"$nl"'`)}\n`);
}

export interface Container {
  namespace: string;
  pod: string;
  container: string;
}

/**
 * Commands never see the end of their input, because older servers can't signal it.
 *
 * @param kind the output is complete or fails. That of a `dialogue` is never held back, so a part of the mark may follow it
 */
export function shellIn(
  client: KubernetesClient,
  target: Container,
  kind: 'confirmed' | 'dialogue' = 'dialogue',
): HelperShell {
  return async ({ command, input, onErrorOutput, signal }) => {
    const id = randomUUID();
    const errorMark = new EndMark(`\x01${id}`);
    const outputMark = new EndMark(`\x01${id}`, kind === 'confirmed');
    const isLong =
      new URLSearchParams({ all: command.join() }).toString().length > MAX_QUERY_LENGTH;
    const words = isLong ? [READ_COMMAND + WRAPPER, id] : [WRAPPER, id, ...command];
    const socket = await connect(client, target, ['sh', '-c', ...words], signal);
    if (isLong) socket.send(Buffer.concat([Buffer.of(STDIN), commandLine(command)]));
    const output = new Readable({ highWaterMark: 1 << 20, read: () => socket.resume() });
    const isComplete = () => errorMark.code !== undefined && outputMark.code !== undefined;
    let errors = '';
    let reason = 'the connection was closed';
    socket.on('message', (message: Buffer) => {
      if (isComplete()) return;
      const channel = message[0];
      const bytes = message.subarray(1);
      if (channel === STATUS && bytes.length > 0)
        reason = reasonOf({ status: 500, text: bytes.toString() });
      if (channel === STDOUT && !output.push(outputMark.push(bytes))) socket.pause();
      if (channel === STDERR) {
        const text = errorMark.push(bytes);
        errors = (errors + text.toString()).slice(-KEPT_ERROR_LENGTH);
        onErrorOutput?.(text);
      }
      if (isComplete()) output.push(null);
    });
    socket.once('close', () => {
      if (isComplete()) return;
      output.destroy(
        kubernetesErrors.commandFailed({
          message: `The command in the pod ${target.pod} did not finish: ${reason}.`,
          cause: new ConnectionCut(reason),
        }),
      );
    });
    closeWithOutput(socket, input, output, signal);
    sendAll(input, socket).catch((error: unknown) => output.destroy(asError(error)));
    socket.resume();
    return {
      output,
      end: () => Promise.resolve({ code: errorMark.code ?? -1, errors: errors.trim() }),
    };
  };
}

/** Keeps a connection alive until its output is closed. @returns what the signal calls to cancel */
export function closeWithOutput(
  socket: WebSocket,
  input: Readable,
  output: Readable,
  signal: AbortSignal,
) {
  const cancel = () => output.destroy(abortError(signal.reason));
  const ping = setInterval(() => socket.ping(), PING_MS);
  signal.addEventListener('abort', cancel);
  output
    .on('error', () => undefined)
    .once('close', () => {
      signal.removeEventListener('abort', cancel);
      clearInterval(ping);
      socket.terminate();
      input.destroy();
    });
  return cancel;
}

export async function connect(
  client: KubernetesClient,
  { namespace, pod, container }: Container,
  command: string[],
  signal: AbortSignal,
  errorsTo: 'stderr' | 'tty' = 'stderr',
) {
  const query = new URLSearchParams({ container, stdin: '1', stdout: '1', [errorsTo]: '1' });
  for (const word of command) query.append('command', word);
  const path = `${urlOf(PODS, { namespace, name: pod })}/exec?${query.toString()}`;
  const socket = await client.openSocket({ path, protocol: 'v4.channel.k8s.io', signal });
  if (typeof socket !== 'number') return socket;
  throw kubernetesErrors.commandFailed({
    message: `${client.where} does not run a command in the pod ${pod} (status ${socket}).`,
    ...(socket === 403 && {
      next: 'Grant "get" and "create" on pods/exec: see docs/kubernetes-volumes.md.',
    }),
  });
}

/** A closed connection is reported with its reason, so it is no error here. */
export async function sendAll(input: Readable, socket: WebSocket): Promise<void> {
  // Each message is sent before the next is made, so one buffer serves all.
  const message = Buffer.alloc(MAX_MESSAGE_BYTES, STDIN);
  for await (const chunk of input as AsyncIterable<Buffer | string>) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    for (let at = 0; at < bytes.length; at += message.length - 1) {
      const end = 1 + bytes.copy(message, 1, at);
      await new Promise((sent) => socket.send(message.subarray(0, end), sent));
    }
  }
}

/** Runs a script, and returns its exit code and the end of its error output. */
export async function runScript(
  shell: HelperShell,
  words: readonly string[],
  signal: AbortSignal,
  input = Readable.from([]),
) {
  const running = await shell({ command: ['sh', '-c', ...words], input, signal });
  await finished(running.output.resume());
  return running.end();
}
