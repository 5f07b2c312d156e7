import type { RunContext } from '../../../core/ports';
import type { DockerEngine } from './engine';
import { dockerErrors, isStatus } from './errors';
import { withTag } from './imageNames';
import { withLogin } from './registry';
import { readEngineResponse } from './responseText';

/** The time that a registry gets to deliver an image. */
const PULL_TIMEOUT_SECONDS = 3600;
/** The maximum total size (bytes) and duration (milliseconds) of a pull's progress messages. */
const PULL_LIMITS = { size: 128 << 20, time: 6 * 3_600_000 };

/** Makes an engine pull an image, with the user's login. @throws `docker.*` */
export async function pullImage(
  engine: DockerEngine,
  image: string,
  { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
  { platform }: { platform?: string | undefined } = {},
): Promise<void> {
  progress({ phase: `Pulling the image ${image}` });
  const purpose = `fetch the image ${image}`;
  const { problem, loginAdvice } = await withLogin(engine, image, signal, async (headers) => {
    try {
      const { body } = await engine.stream('/images/create', {
        method: 'POST',
        // Without a tag, the engine pulls all tags.
        query: { fromImage: withTag(image), platform },
        headers,
        purpose,
        signal,
        timeout: PULL_TIMEOUT_SECONDS,
        idle: PULL_TIMEOUT_SECONDS,
      });
      const limits = { where: engine.where, purpose, ...PULL_LIMITS };
      const output = await readEngineResponse(body, limits);
      return { problem: /"error"\s*:\s*"((?:[^"\\]|\\.)*)"/.exec(output.slice(-65_536))?.[1] };
    } catch (error) {
      if (isStatus(error, 401, 403, 404, 500)) return { problem: error.engineMessage };
      throw error;
    }
  });
  if (problem === undefined) return;
  throw dockerErrors.status({
    message: `The image ${image} can't be fetched: ${problem}`,
    next: `${loginAdvice ?? `Run \`docker pull ${image}\` on that machine.`} Then try again.`,
  });
}
