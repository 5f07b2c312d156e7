import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { VERSION } from '../../core/version';

/** The files that the command line needs. */
export interface Build {
  /** `VERSION_HASH` */
  name: string;
  distFolder: string;
  /** Relative, with "/". */
  files: string[];
}

export async function readBuild(distFolder: string): Promise<Build> {
  const files = ['cli.js', 'loader.js', 'program.pack', 'openpgp.cjs', 'LICENSE', 'NOTICES.txt'];
  for (const folder of ['schemas', 'workers'])
    for (const name of (await readdir(join(distFolder, folder))).sort())
      files.push(`${folder}/${name}`);
  const hash = createHash('sha256');
  for (const file of files)
    for await (const chunk of createReadStream(join(distFolder, file)))
      hash.update(chunk as Buffer);
  return { name: `${VERSION}_${hash.digest('hex').slice(0, 12)}`, distFolder, files };
}
