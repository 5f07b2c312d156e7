import type { RunContext } from '../../../../core/ports';
import { mapConcurrently } from '../../../../core/util/concurrent';
import { imagesSchema } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import type { ReachedEngines } from '../../cluster/engines';
import type { TargetFacts } from '../model';
import { askRegistry, inspectImage } from '../../images/engineImages';
import { parseImageName, withTag } from '../../engine/imageNames';

const LOOKUP_CONCURRENCY = 4;

/**
 * Looks for the images of services in the engines' lists, then one by one on every engine (lists lack some spellings of
 * a name), then in their registry. No credentials are sent, so an image that needs them counts as missing.
 */
export async function findImages(
  names: readonly string[],
  reached: ReachedEngines,
  { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
): Promise<TargetFacts['images']> {
  const found = new Map<string, 'found' | 'missing'>();
  const all = [...new Set(names)];
  const total = all.length;
  const listed = total === 0 ? new Set<string>() : await listImageNames(reached, signal);
  for (const name of all) if (listed.has(listedName(name))) found.set(name, 'found');
  const unlisted = all.filter((name) => !found.has(name));
  await mapConcurrently(unlisted, LOOKUP_CONCURRENCY, async (name) => {
    progress({ phase: 'Looking for images', done: found.size, total, unit: 'records' });
    found.set(name, (await imageExists(name, reached, signal)) ? 'found' : 'missing');
  });
  return found;
}

/** Returns a name as image lists show it: `web:latest` for `web`, and `web@sha256:…` for `web:1@sha256:…`. */
function listedName(name: string): string {
  const { repository, digest } = parseImageName(name);
  return digest === undefined ? withTag(name) : `${repository}@${digest}`;
}

async function listImageNames({ all }: ReachedEngines, signal: AbortSignal): Promise<Set<string>> {
  const lists = await Promise.all(
    all.map(({ engine }) =>
      callEngine(
        engine,
        (docker) => docker.listImages(),
        { purpose: 'list its images', signal },
        imagesSchema,
      ),
    ),
  );
  const images = lists.flat();
  return new Set(
    images.flatMap(({ RepoTags, RepoDigests }) => [...(RepoTags ?? []), ...(RepoDigests ?? [])]),
  );
}

async function imageExists(
  name: string,
  { main, all }: ReachedEngines,
  signal: AbortSignal,
): Promise<boolean> {
  for (const { engine } of all) {
    if ((await inspectImage(engine, name, signal)) !== undefined) return true;
  }
  return (await askRegistry(main.engine, name, signal)) !== undefined;
}
