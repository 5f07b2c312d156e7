import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '../../programs/folders';
import { referencePages } from './pages';

/** `npm run docs`: writes the reference pages. */
async function main(): Promise<void> {
  for (const [path, text] of await referencePages()) {
    const file = join(repositoryRoot, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text);
    console.log(path);
  }
}

void main();
