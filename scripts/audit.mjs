// Runs `npm audit` on exactly the packages that dist/NOTICES.txt names. Arguments are passed on to npm.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runNpm } from './npm.mjs';

const notices = readFileSync(join(import.meta.dirname, '../dist/NOTICES.txt'), 'utf8');
const dependencies = {};
const packages = { '': { dependencies } };
for (const [, name, version] of notices.matchAll(/^Package: (\S+) (\S+)$/gm)) {
  // A package may be bundled in two versions.
  const alias = `${name}-${version}`;
  dependencies[alias] = `npm:${name}@${version}`;
  packages[`node_modules/${alias}`] = { name, version };
}

const folder = mkdtempSync(join(tmpdir(), 'cluster-backup-audit-'));
try {
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies }));
  writeFileSync(
    join(folder, 'package-lock.json'),
    JSON.stringify({ lockfileVersion: 3, packages }),
  );
  // Offline, npm would report no vulnerabilities without having asked.
  process.exitCode = runNpm('audit', '--no-offline', '--prefix', folder, ...process.argv.slice(2));
} finally {
  rmSync(folder, { recursive: true });
}
