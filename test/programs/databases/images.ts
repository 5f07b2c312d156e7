/** Stand-ins for the vendors' images: the real servers and clients, started as the originals start them. */
import type { RunningEngine } from '../docker/engine';
import { ensureImage } from './layers';
import { bitnamiPostgres, pgvector, postgres } from './postgres';

const IMAGES = {
  'postgres:17': postgres(17),
  'postgres:18': postgres(18),
  'pgvector/pgvector:pg17': pgvector(17),
  'bitnami/postgresql:17': bitnamiPostgres(17),
};

export type DatabaseImage = keyof typeof IMAGES;

export const DATABASE_IMAGES = Object.keys(IMAGES) as DatabaseImage[];

/** Returns the path of the image as `docker save` writes it. A kubelet gets it with `importArchive`. */
export function databaseImageFile(name: DatabaseImage): Promise<string> {
  return ensureImage(name, IMAGES[name]);
}

export async function loadDatabaseImages(
  engine: Pick<RunningEngine, 'docker'>,
  ...names: DatabaseImage[]
): Promise<void> {
  for (const name of names) await engine.docker('load', '--input', await databaseImageFile(name));
}
