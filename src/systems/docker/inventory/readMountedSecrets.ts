import { isCancellation, messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { DockerEngine } from '../engine/engine';
import { runInContainer } from '../engine/exec';
import { objectAt, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import type { RunningTask } from './runningTasks';
import { withTimeLimit } from '../../../core/util/timeLimit';
import { readLimited } from '../../../core/util/chunks';

/** The maximum size of a secret (swarmkit api/validation/secrets.go). */
export const MAX_SECRET_BYTES = 512_000;
/** The timeout for reading one secret. */
const TIMEOUT_SECONDS = 15;
/** Programs that print a file; images without a shell often have none. */
const READ_COMMANDS = [['cat'], ['/bin/busybox', 'cat']] as const;

/** The values of secrets, and the reasons for missing ones. */
interface SecretValues {
  /** By the ID of the secret. */
  values: Map<string, Buffer>;
  /** The reason as a sentence, by the ID of the secret. */
  missing: Map<string, string>;
}

/**
 * Reads the values of secrets. No engine reveals them, but the running tasks of a service have them as files. A secret
 * that two services mount is read from both, and the values must match.
 */
export async function readMountedSecrets(
  secrets: readonly Definition[],
  tasks: readonly RunningTask[],
  context: RunContext,
): Promise<SecretValues> {
  const result: SecretValues = { values: new Map(), missing: new Map() };
  for (const [at, secret] of secrets.entries()) {
    context.progress({ phase: 'Reading the values of secrets', done: at, total: secrets.length });
    const found = await readMountedSecret(secret, tasks, context);
    if (typeof found === 'string') result.missing.set(secret.id, found);
    else result.values.set(secret.id, found);
  }
  return result;
}

/** @returns the value, or a sentence that says why there is none */
async function readMountedSecret(
  { value }: Definition,
  tasks: readonly RunningTask[],
  context: RunContext,
): Promise<Buffer | string> {
  const spec = objectAt(value, 'Spec');
  if (textAt(spec, 'Driver', 'Name')) return 'A driver provides its value to each task.';
  if (textAt(spec, 'Templating', 'Name')) {
    return 'It is a template, and tasks receive it already filled in.';
  }
  const id = textAt(value, 'ID');
  const mounts = tasks.flatMap((task) =>
    task.secrets.filter((secret) => secret.id === id).map(({ path }) => ({ ...task, path })),
  );
  if (mounts.length === 0) return 'No running task mounts it.';
  if (mounts.every(({ engine }) => engine === undefined)) {
    return 'Only tasks on nodes that were not reached mount it.';
  }
  const values = new Map<string, Buffer>();
  let reason = '';
  for (const { service, container, engine, path } of mounts) {
    if (engine === undefined || values.has(service)) continue;
    const found = await readFileInContainer(engine, container, path, context);
    if (typeof found === 'string') reason = found;
    else values.set(service, found);
    if (values.size === 2) break;
  }
  const [first, second] = values.values();
  if (first === undefined) return reason;
  if (second !== undefined && !first.equals(second)) {
    return 'Two services have different values for it.';
  }
  return first;
}

async function readFileInContainer(
  engine: DockerEngine,
  container: string,
  path: string,
  { signal }: RunContext,
): Promise<Buffer | string> {
  let reason = '';
  for (const reader of READ_COMMANDS) {
    const limited = withTimeLimit(signal, TIMEOUT_SECONDS * 1000);
    try {
      const running = await runInContainer(engine, container, {
        command: [...reader, path],
        // The file may be readable for one user only.
        user: '0',
        purpose: 'read a secret in a task',
        signal: limited,
      });
      const tooLarge = () => new Error(`It has more than ${MAX_SECRET_BYTES} bytes.`);
      const bytes = await readLimited(running.output, MAX_SECRET_BYTES, tooLarge);
      const { code, errors } = await running.end();
      if (code === 0 && bytes.length > 0) return bytes;
      // These exit codes mean that the program does not exist.
      const isAbsent = code === 126 || code === 127;
      reason = isAbsent
        ? 'The images that mount it have no program that can read a file.'
        : `The program "${reader.join(' ')}" can't read it in the container: ${errors || `exit code ${code}`}.`;
    } catch (error) {
      if (signal.aborted || (isCancellation(error) && !limited.aborted)) throw error;
      reason = limited.aborted
        ? `The container did not answer within ${TIMEOUT_SECONDS} seconds.`
        : `It can't be read in the container: ${messageOf(error)}`;
    }
  }
  return reason;
}
