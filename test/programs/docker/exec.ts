import { httpRequest } from '../http';
import type { RunningEngine } from './engine';

/** Each piece of the output begins with its stream's number and its length. */
const HEADER_BYTES = 8;
const STDOUT = 1;

/**
 * Does what `docker exec` does, without the start of the command line, which costs more than most commands.
 *
 * @returns the command's stdout. If it fails, the error includes all its output
 */
export async function execIn(
  { socket }: Pick<RunningEngine, 'socket'>,
  container: string,
  ...command: string[]
): Promise<string> {
  const subject = `${command.join(' ')} in ${container}`;
  async function request(path: string, body?: object): Promise<Buffer> {
    const reply = await httpRequest(`http://engine${path}`, {
      socketPath: socket,
      timeout: 0,
      headers: { 'content-type': 'application/json' },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
    if (reply.status >= 300) throw new Error(`${subject}: ${reply.status} ${String(reply.body)}`);
    return reply.body;
  }

  const options = { Cmd: command, AttachStdout: true, AttachStderr: true };
  const created = await request(`/containers/${container}/exec`, options);
  const { Id } = JSON.parse(String(created)) as { Id: string };
  const output = await request(`/exec/${Id}/start`, {});
  const out: Buffer[] = [];
  const all: Buffer[] = [];
  for (let at = 0; at < output.length;) {
    const end = at + HEADER_BYTES + output.readUInt32BE(at + 4);
    const piece = output.subarray(at + HEADER_BYTES, end);
    all.push(piece);
    if (output[at] === STDOUT) out.push(piece);
    at = end;
  }
  const { ExitCode } = JSON.parse(String(await request(`/exec/${Id}/json`))) as {
    ExitCode: number | null;
  };
  if (ExitCode === 0) return String(Buffer.concat(out));
  throw new Error(`${subject} ended with ${ExitCode}:\n${String(Buffer.concat(all)).slice(-4000)}`);
}
