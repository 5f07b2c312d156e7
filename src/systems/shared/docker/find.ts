import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { tryParse } from '../../../core/util/catchErrors';
import type { FoundCluster } from '../../../core/ports';
import { readSmallFile } from '../../../vault/fs/smallFile';
import { dockerConfigFolder } from './engine/target';
import type { Environment } from './engine/target';

const metaSchema = z.object({
  Name: z.string().min(1),
  Endpoints: z.object({ docker: z.object({ Host: z.string().min(1) }) }),
});

/** Lists the engines of the Docker CLI, from DOCKER_HOST and its contexts, without contacting them. */
export async function findEngines(env: Environment): Promise<FoundCluster[]> {
  const host = env['DOCKER_HOST'];
  const named: FoundCluster[] = [];
  if (host !== undefined && host !== '') {
    const choices = { Engine: 'Same as the docker command' };
    named.push({ label: `Docker at ${host}`, from: 'DOCKER_HOST', choices, fields: {} });
  }
  const folder = join(dockerConfigFolder(env), 'contexts', 'meta');
  const ids = await readdir(folder).catch(() => []);
  const contexts = await Promise.all(
    ids.sort().map(async (id): Promise<FoundCluster[]> => {
      const text = await readSmallFile(join(folder, id, 'meta.json')).then(String, () => '{}');
      const meta = tryParse(() => metaSchema.parse(JSON.parse(text)));
      if (meta === undefined) return [];
      const { Name: context, Endpoints } = meta;
      const label = `Docker context ${context}`;
      const choices = { Engine: 'A context' };
      return [{ label, from: Endpoints.docker.Host, name: context, choices, fields: { context } }];
    }),
  );
  return [...named, ...contexts.flat()];
}
