import type { RunContext } from '../../../../core/ports';
import { mapConcurrently } from '../../../../core/util/concurrent';
import { imagesSchema } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import type { ReachedEngines } from '../../cluster/engines';
import { askRegistry } from '../../engine/registry';
import type { ServiceImageState } from './imageLocation';
import { inspectImage } from '../../images/engineImages';
import { mayBePrivate, parseImageName, withTag } from '../../engine/imageNames';

const LOOKUP_CONCURRENCY = 4;

/** Looks for the images of services on the engines, and in their registries. */
export async function findImages(
  names: readonly string[],
  { main, all }: ReachedEngines,
  { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
): Promise<Map<string, ServiceImageState>> {
  const found = new Map<string, ServiceImageState>();
  const wanted = [...new Set(names)];
  const total = wanted.length;
  if (total === 0) return found;
  const lists = await Promise.all(all.map(({ engine }) => listImageNames(engine, signal)));
  const stateOf = async (name: string): Promise<ServiceImageState> => {
    const isListed = lists.map((list) => list.has(listedName(name)));
    // A private image needs a login also if the engines have it, for the nodes that join later.
    if (isListed.includes(true) && !mayBePrivate(name)) return 'found';
    // Lists lack some spellings of a name.
    const isOnEngine = await Promise.all(
      all.map(
        async ({ engine }, index) =>
          isListed[index] === true || (await inspectImage(engine, name, signal)) !== undefined,
      ),
    );
    const engines = !isOnEngine.includes(true)
      ? 'none'
      : isOnEngine.includes(false)
        ? 'some'
        : 'all';
    if (engines !== 'none' && !mayBePrivate(name)) return 'found';
    const { digest, loginAdvice } = await askRegistry(main.engine, name, signal);
    if (loginAdvice !== undefined) return { loginAdvice, engines };
    return digest === undefined && engines === 'none' ? 'missing' : 'found';
  };
  await mapConcurrently(wanted, LOOKUP_CONCURRENCY, async (name) => {
    progress({ phase: 'Looking for images', done: found.size, total, unit: 'records' });
    found.set(name, await stateOf(name));
  });
  return found;
}

/** Returns a name as image lists show it: `web:latest` for `web`, and `web@sha256:…` for `web:1@sha256:…`. */
function listedName(name: string): string {
  const { repository, digest } = parseImageName(name);
  return digest === undefined ? withTag(name) : `${repository}@${digest}`;
}

async function listImageNames(engine: DockerEngine, signal: AbortSignal): Promise<Set<string>> {
  const request = { purpose: 'list its images', signal };
  const images = await callEngine(engine, (docker) => docker.listImages(), request, imagesSchema);
  return new Set(
    images.flatMap(({ RepoTags, RepoDigests }) => [...(RepoTags ?? []), ...(RepoDigests ?? [])]),
  );
}
