import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The project's top folder, found by searching upwards for package.json. */
export const projectFolder = (() => {
  let folder = __dirname;
  while (!existsSync(join(folder, 'package.json'))) folder = dirname(folder);
  return folder;
})();

/** A snapshot saved by a real Consul, or what a real Consul prints for it. */
export function fixture(name: string): Buffer {
  return readFileSync(join(projectFolder, 'test/unit/systems/consul/snapshot/fixtures', name));
}
