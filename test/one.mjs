// `npm run test:one FILE`: builds what one test file needs, and runs it.
import { readdir } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import process from 'node:process';
import { build, ensureInstalled, npm, root, runHere } from './install.mjs';

const [wanted = '', ...more] = process.argv.slice(2);
const all = (await readdir(join(root, 'test'), { recursive: true }))
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => `test/${name.split(sep).join('/')}`);
const given = relative(root, wanted).split(sep).join('/');
const exact = all.filter((file) => file === given);
const found = exact.length > 0 ? exact : all.filter((file) => file.includes(wanted));
const [file] = found;
if (wanted === '' || file === undefined || found.length > 1) {
  console.error(
    'Name one test file, by its path or a part of it: npm run test:one retention/decide',
  );
  for (const one of wanted === '' ? [] : found) console.error(`  ${one}`);
  process.exit(2);
}

await ensureInstalled();
const built = join('out', file.replace(/\.ts$/, '.js'));
const [, folder, suite] = file.split('/');
await build(...(folder === 'unit' ? ['--only-tests'] : []));
if (folder === 'host') {
  const env = { ...process.env, CLUSTER_BACKUP_TEST_FILE: built };
  await runHere(process.execPath, [join('out', 'test', 'host', 'launch.js'), suite], env);
} else {
  if (folder === 'e2e' || folder === 'package') {
    const { program, args } = npm('run', '--silent', 'package');
    await runHere(program, args);
  }
  const mocha = join('node_modules', 'mocha', 'bin', 'mocha.js');
  await runHere(process.execPath, [mocha, '--timeout', '180000', built, ...more]);
}
