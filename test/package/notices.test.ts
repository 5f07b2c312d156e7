import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import { globSync } from 'glob';
import { readBuild } from '../../src/runtime/program/build';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { plainEnvironment, run } from '../programs/processes';
import { packagedExtension } from '../support/editor/workbench';
import { namesInZip } from '../support/zip';

const OPENPGP = 'node_modules/openpgp/dist/node/openpgp.min.cjs';
const read = async (...path: string[]) =>
  (await readFile(resolve(repositoryRoot, ...path), 'utf8')).replaceAll('\r', '');
const sorted = (items: readonly string[] | null) => [...new Set(items)].sort();
const runModule = (script: string) =>
  run(process.execPath, ['--input-type=module', '-e', script], { cwd: repositoryRoot });

/** The notices come from esbuild's metafile. This reads the code instead, where a comment names each source file. */
const PRINT_BUNDLED_FOLDERS = String.raw`
  import { build } from 'esbuild';
  import { pages } from './scripts/build/pages.mjs';
  import { program } from './scripts/build/program.mjs';
  for (const options of [program, pages]) {
    const { outputFiles } = await build({ ...options, plugins: [], write: false, metafile: false, sourcemap: false });
    const code = outputFiles.map(({ text }) => text).join('\n');
    const comments = code.matchAll(/^ *\/[/*] (\S*node_modules\/(?:@[^/]+\/)?[^/]+)/gm);
    for (const folder of new Set([...comments].map((match) => match[1]))) console.log(folder);
  }`;

describe('The notices', function () {
  this.timeout(300_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let notices: string;
  /** `NAME VERSION` */
  let listed: string[];
  const sectionOf = (start: string) =>
    notices.split(/^={100}\n/m).find((one) => one.startsWith(start)) ?? '';

  before(async () => {
    folder = await temporaryFolder('notices');
    notices = await read('dist/NOTICES.txt');
    listed = sorted(notices.match(/(?<=^Package: ).*/gm));
  });
  after(() => folder.remove());

  /** Returns the notices of a build that has bundled one package with this licence. */
  async function noticesWith(license: string | undefined) {
    const path = join(folder.path, 'node_modules/sample');
    await mkdir(path, { recursive: true });
    await writeFile(
      join(path, 'package.json'),
      JSON.stringify({ name: 'sample', version: '1.0.0', license }),
    );
    await writeFile(join(path, 'NOTICE'), 'The notice of the sample');
    await writeFile(join(path, 'index.js'), '');
    const metafile = { outputs: { a: { inputs: { [`${path}/index.js`]: { bytesInOutput: 1 } } } } };
    return runModule(`import { noticesText } from './scripts/build/notices.mjs';
      console.log(noticesText([${JSON.stringify(metafile)}]).slice(0, 20000));`);
  }

  it('name exactly the bundled packages, each with its licence text', async () => {
    const bundled: string[] = [];
    const folders = (await runModule(PRINT_BUNDLED_FOLDERS)).trim().split('\n');
    for (const path of [...folders, 'node_modules/openpgp']) {
      const { name, version } = JSON.parse(await read(path, 'package.json')) as {
        name: string;
        version: string;
      };
      bundled.push(`${name} ${version}`);
      const section = sectionOf(`Package: ${name} ${version}\n`);
      assert.match(section, /warrant/i, name);
      for (const file of globSync('{licen,notice}*', {
        cwd: resolve(repositoryRoot, path),
        nocase: true,
      }))
        assert.ok(section.includes((await read(path, file)).trim()), `${name}: ${file}`);
    }
    const { sources } = JSON.parse(await read(`${OPENPGP}.map`)) as { sources: string[] };
    assert.deepEqual(
      sorted(listed.filter((one) => !bundled.includes(one)).map((one) => one.replace(/ .*/, ''))),
      sorted(sources.join().match(/(?<=node_modules\/)(@[^/]+\/)?[^/]+/g)),
    );
  });

  it('have what is only in comments, the icons, and the GPL', () => {
    assert.match(sectionOf('In Cluster Backup'), /The Kubernetes Authors[^]*TERMS AND CONDITIONS/);
    assert.match(sectionOf('Package: nodemailer'), /Copyright Mathias Bynens/);
    assert.match(sectionOf('Package: @vscode/codicons'), /Microsoft[^]*Attribution 4\.0/);
    assert.match(sectionOf('Package: openpgp'), /GNU LESSER GENERAL[^]*GNU GENERAL PUBLIC LICENSE/);
  });

  it('have the NOTICE file of a package', async () => {
    assert.match(await noticesWith('Apache-2.0'), /The notice of the sample/);
  });

  it('fail the build on a licence that is not allowed', async () => {
    for (const licence of ['GPL-3.0', 'LGPL-3.0+', undefined])
      await assert.rejects(noticesWith(licence), /The licence of sample is not allowed/);
  });

  it('go into the .vsix and onto servers, with our licence and the unmodified OpenPGP.js', async () => {
    const names = namesInZip(await readFile(packagedExtension));
    const { files } = await readBuild(join(repositoryRoot, 'dist'));
    for (const file of ['NOTICES.txt', 'LICENSE', 'openpgp.cjs'])
      assert.ok(names.includes(`extension/dist/${file}`) && files.includes(file), file);
    assert.equal(await read('dist/LICENSE'), await read('LICENSE'));
    assert.ok((await read('dist/openpgp.cjs')) === (await read(OPENPGP)));
  });

  it('are the list of packages that `npm run audit` asks about, also if npm is set to offline', async () => {
    let asked: Record<string, string[]> = {};
    const registry = createServer((request, response) => {
      void text(request.pipe(createGunzip())).then((body) => {
        asked = JSON.parse(body) as typeof asked;
        response.end('{}');
      });
    });
    await once(registry.listen(0, '127.0.0.1'), 'listening');
    const address = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;
    // --ignore-scripts skips the build before it.
    const args = [
      'run',
      '--ignore-scripts',
      '--no-update-notifier',
      'audit',
      '--',
      '--registry',
      address,
      '--noproxy=127.0.0.1',
    ];
    const env = { ...plainEnvironment(), npm_config_offline: 'true' };
    await run('npm', args, { cwd: repositoryRoot, env }).finally(() => registry.close());
    const packages = Object.entries(asked).flatMap(([name, versions]) =>
      versions.map((version) => `${name} ${version}`),
    );
    assert.deepEqual(sorted(packages), listed);
  });
});
