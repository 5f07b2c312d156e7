import { messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { runInContainer } from '../../shared/docker/engine/exec';
import type { ContentWriter } from '../archive/archiveWriter';
import type { RunningTask } from '../runningTasks';
import type { DumpCommand } from './commands';

/** Seconds with almost no output after which a command counts as stuck. */
const IDLE = 600;

/**
 * Runs a dump command in a running task of its service, as the container's own user, and streams what it prints into
 * the archive.
 *
 * @returns why the dump is not complete; undefined when it is
 */
export async function writeDump(
  { serviceId, service, command, id }: DumpCommand,
  tasks: readonly RunningTask[],
  content: ContentWriter,
  { signal, progress, log }: RunContext,
): Promise<string | undefined> {
  const problem = await run().catch((error: unknown) => {
    if (signal.aborted) throw error;
    return messageOf(error);
  });
  const { bytes } = await content.end(problem);
  if (problem === undefined) log.info(`Wrote ${id}: ${bytes} bytes.`);
  return problem;

  async function run(): Promise<string | undefined> {
    const own = tasks.filter((task) => task.service === serviceId);
    const task = own.find(({ engine }) => engine !== undefined);
    if (own.length === 0) return `No task of service ${service} is running.`;
    if (task?.engine === undefined) {
      return `Service ${service} runs only on nodes whose engines are not reached.`;
    }
    progress({ phase: `Writing the dump of ${service}` });
    const running = await runInContainer(task.engine, task.container, {
      command: ['sh', '-c', command],
      purpose: `write the dump of ${service}`,
      signal,
      idle: IDLE,
    });
    let bytes = 0;
    for await (const chunk of running.output as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      await content.write(chunk);
    }
    const { code, errors } = await running.end();
    if (code !== 0) {
      const words = errors === '' ? '' : ` It says: ${errors}`;
      return `The dump command of ${service} ended with exit code ${code}.${words}`;
    }
    return bytes === 0 ? `The dump command of ${service} printed nothing.` : undefined;
  }
}
