import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { access, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureCodeServer } from '../programs/editor/codeServer';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { noLog } from '../programs/log';
import { plainEnvironment, run } from '../programs/processes';
import { packagedExtension } from '../support/editor/workbench';
import { recordChunks } from '../support/loadedChunks';
import { printedIn } from '../support/printedCommands';
import { namesInZip } from '../support/zip';

describe('The packaged extension', () => {
  let names: string[];
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const read = (name: string) => readFile(join(folder.path, 'extension', name), 'utf8');

  before(async () => {
    names = namesInZip(await readFile(packagedExtension));
    folder = await temporaryFolder('vsix');
    await run('unzip', ['-q', packagedExtension, '-d', folder.path]);
  });
  after(() => folder.remove());

  it('contains no source, test or build file', () => {
    const unwanted =
      /^extension\/(src|test|scripts|out|node_modules|\.ci|\.cache|\.vscode|test-output)\/|\.(ts|map)$|(package-lock|tsconfig)\.json$/;
    assert.deepEqual(
      names.filter((name) => unwanted.test(name)),
      [],
    );
  });

  it('is installed by the command of the README', async () => {
    const host = await ensureCodeServer(noLog);
    const data = join(folder.path, 'editor');
    // The server has the same command line as the desktop editor.
    const code = `code() { "${host.node}" "${host.folder}/out/server-main.js" --server-data-dir "${data}" "$@"; }`;
    const install = printedIn('README.md', 'code --install-extension cluster-backup.vsix');
    const script = `${code}; ${install} >&2; code --list-extensions`;
    const options = { cwd: repositoryRoot, env: plainEnvironment() };
    assert.match(await run('bash', ['-ec', script], options), /\.cluster-backup$/m);
  });

  it('activates on less than 310 kB of script', async () => {
    const chunks = await recordChunks(folder.path);
    const script = `
      const anything = new Proxy(class {}, { get: (target, key) => target[key] ?? anything });
      const Module = require('node:module');
      const load = Module._load;
      Module._load = (name, ...rest) => name === 'vscode' ? Object.create(anything) : load(name, ...rest);
      typeof require('./extension').activate`;
    const options = { cwd: folder.path, env: chunks.env };
    assert.match(await run(process.execPath, ['-p', script], options), /^function/);
    const loaded = await chunks.read();
    const bytes = loaded.join('').length;
    assert.ok(loaded.length > 3, 'its chunks were found');
    assert.ok(bytes < 310_000, `it loads ${bytes} bytes`);
    assert.ok(!loaded.some((text) => /OpenPGP\.js|followProgress/.test(text)));
  });

  it('has up to 5 MB, and contains the program once', async () => {
    assert.ok((await readFile(packagedExtension)).length <= 5_000_000);
    const files = names.filter((name) => name.startsWith('extension/dist/'));
    const texts = await Promise.all(files.map((name) => readFile(join(folder.path, name), 'utf8')));
    // Each process that can back up needs this part of dockerode.
    assert.equal(texts.join().match(/path:"\/containers\/create\?"/g)?.length, 1);
  });

  it('is not made above 5 MB', async () => {
    const cwd = join(folder.path, 'large');
    await mkdir(join(cwd, 'media'), { recursive: true });
    const manifest = {
      name: 'large',
      publisher: 'test',
      version: '1.0.0',
      engines: { vscode: '^1.134.0' },
    };
    await writeFile(join(cwd, 'package.json'), JSON.stringify(manifest));
    for (const file of ['LICENSE', 'CHANGELOG.md', 'media/extensionPage.md'])
      await writeFile(join(cwd, file), 'A text');
    await writeFile(join(cwd, '.vscodeignore'), 'CHANGELOG.md');
    await writeFile(join(cwd, 'media/large.png'), randomBytes(5_000_000));
    const script = join(repositoryRoot, 'scripts/package.mjs');
    await assert.rejects(run(process.execPath, [script], { cwd }), /the limit is 5000000/);
    await assert.rejects(access(join(cwd, 'cluster-backup.vsix')));
  }).timeout(120_000);

  it('has an icon, and names all cluster types', async () => {
    const { icon } = JSON.parse(await read('package.json')) as { icon: string };
    const size = (await readFile(join(folder.path, 'extension', icon))).readUInt32BE(16);
    assert.ok(size >= 128, `the icon is ${size} pixels wide`);
    const { description } = JSON.parse(await read('package.nls.json')) as { description: string };
    for (const system of ['Consul', 'Swarm', 'Kubernetes', 'UCP', 'DC/OS', 'Upsun']) {
      assert.ok(description.includes(system), system);
    }
  });

  it('has one README, without the steps for a clone', async () => {
    assert.deepEqual(
      names.filter((name) => /(?<!docs\/)(readme|extensionPage)\.md$/i.test(name)),
      ['extension/readme.md'],
    );
    const readme = await read('readme.md');
    assert.match(readme, /Add Cluster…/);
    assert.doesNotMatch(readme, /\bnpm\b|\bclone/);
  });

  // The extension page removes relative links, and shows neither packaged nor embedded pictures.
  it('has a README without pictures and links', async () => {
    assert.doesNotMatch(await read('readme.md'), /\]\(|<img|https?:/);
  });

  it('has a changelog that links only to the web', async () => {
    const changelog = await read('changelog.md');
    assert.match(changelog, /Semantic Versioning/);
    assert.doesNotMatch(changelog, /\]\((?!https:)/);
  });

  it('contains each page that a message names', async () => {
    const pages = (await read('dist/program.pack')).match(/(?<![\w/])docs\/[a-z/-]+\.md/g) ?? [];
    assert.ok(pages.length > 0);
    assert.deepEqual(
      pages.filter((page) => !names.includes(`extension/${page}`)),
      [],
    );
  });

  it('contains the pictures of the walkthrough and of the manual', async () => {
    const pictures: string[] = [];
    for (const page of names.filter((name) => name.endsWith('.md'))) {
      const text = await readFile(join(folder.path, page), 'utf8');
      for (const [, path = ''] of text.matchAll(/!\[.*\]\((.+)\)/g))
        pictures.push(join(folder.path, page, '..', path));
    }
    assert.ok(pictures.length > 0);
    for (const picture of pictures) await access(picture);
  });

  it('contains every file that package.json names', async () => {
    const text = await readFile(join(repositoryRoot, 'package.json'), 'utf8');
    const manifest = JSON.parse(text) as { main: string; bin: Record<string, string> };
    for (const file of [manifest.main, ...Object.values(manifest.bin)]) {
      assert.ok(names.includes(join('extension', file)), `${file} is missing`);
    }
    for (const [, file] of text.matchAll(/"(?:\.\/)?(media\/[^"*]+|schemas\/[^"*]+)"/g)) {
      assert.ok(names.includes(`extension/${file ?? ''}`), `${file ?? ''} is missing`);
    }
  });
});
