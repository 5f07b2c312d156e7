import * as z from 'zod';
import { labelledSchema } from '../../shared/docker/cluster/apiSchemas';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { unlessNotFound } from '../../shared/docker/engine/errors';
import { objectAt, textAt } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { hasDumpLabels } from './dumpCommands';

const imageSchema = z.looseObject({ Config: labelledSchema.nullish() });

/**
 * Removes the labels that containers inherit from their image. The engine merges them with the container's labels, but
 * the author of an image must not decide what runs during a backup.
 */
export async function withoutImageLabels(
  definitions: readonly Definition[],
  engines: ReadonlyMap<string, DockerEngine>,
  signal: AbortSignal,
): Promise<Definition[]> {
  return Promise.all(
    definitions.map(async (definition) => {
      const config = objectAt(definition.value, 'Config');
      const labels = objectAt(config, 'Labels');
      const engine = engines.get(definition.node ?? '');
      if (definition.kind !== 'container' || !hasDumpLabels(labels)) return definition;
      const image = textAt(definition.value, 'Image') ?? '';
      const imageLabels =
        engine === undefined ? labels : await readImageLabels(engine, image, signal);
      const containerLabels = Object.entries(labels).filter(
        ([key, value]) => imageLabels[key] !== value,
      );
      return {
        ...definition,
        value: {
          ...definition.value,
          Config: { ...config, Labels: Object.fromEntries(containerLabels) },
        },
      };
    }),
  );
}

async function readImageLabels(
  engine: DockerEngine,
  image: string,
  signal: AbortSignal,
): Promise<Readonly<Record<string, unknown>>> {
  const request = { purpose: 'look for the labels of an image', signal };
  const path = `/images/${encodeURIComponent(image)}/json`;
  return (await unlessNotFound(engine.json(path, request, imageSchema)))?.Config?.Labels ?? {};
}
