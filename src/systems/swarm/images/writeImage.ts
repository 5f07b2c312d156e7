import { messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { JoinedTar } from '../../shared/tar/joinedTar';
import type { ContentWriter } from '../archive/archiveWriter';

/**
 * Streams an image into the archive, as `docker save` gives it.
 *
 * @returns why it is not complete; undefined when it is
 */
export async function writeImage(
  name: string,
  engine: DockerEngine,
  content: ContentWriter,
  { signal, progress, log }: RunContext,
): Promise<string | undefined> {
  progress({ phase: `Reading image ${name}` });
  const tar = new JoinedTar(`The tar of image ${name}`);
  try {
    const request = { query: { names: name }, purpose: `read image ${name}`, bulk: true, signal };
    const { body } = await engine.stream('/images/get', request);
    for await (const chunk of body as AsyncIterable<Buffer>) {
      for (const part of tar.push(chunk)) await content.write(part);
    }
    for (const part of tar.end()) await content.write(part);
    const { bytes } = await content.end();
    log.info(`Read image ${name}: ${bytes} bytes.`);
    return undefined;
  } catch (error) {
    if (signal.aborted) throw error;
    const reason = messageOf(error);
    for (const zeros of tar.cut()) await content.write(zeros);
    await content.write(await tar.giveUp());
    await content.end(reason);
    return reason;
  }
}
