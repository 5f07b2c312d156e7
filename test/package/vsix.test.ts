import assert from 'node:assert/strict';
import { access, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ensureCodeServer } from '../programs/editor/codeServer';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { noLog } from '../programs/log';
import { plainEnvironment, run } from '../programs/processes';
import { packagedExtension } from '../support/editor/workbench';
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

  it('activates on less than 300 kB of script', async () => {
    const dist = join(repositoryRoot, 'dist');
    const loaded = new Map<string, number>();
    const load = async (file: string): Promise<void> => {
      if (loaded.has(file)) return;
      const text = await readFile(file, 'utf8');
      loaded.set(file, text.length);
      // Only static imports: a lazy one has parentheses.
      for (const [, name = ''] of text.matchAll(/\b(?:from|import) ?"(\.[^"]+\.mjs)"/g)) {
        await load(join(dirname(file), name));
      }
    };
    await load(join(dist, 'extension.mjs'));
    const bytes = [...loaded.values()].reduce((sum, size) => sum + size, 0);
    assert.ok(loaded.size > 3, 'its chunks were found');
    assert.ok(bytes < 300_000, `it loads ${bytes} bytes`);
    assert.ok(![...loaded.keys()].some((file) => /openpgp|dockerode/.test(file)));
  });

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
      names.filter((name) => /(readme|extensionPage)\.md$/i.test(name)),
      ['extension/readme.md'],
    );
    const readme = await read('readme.md');
    assert.match(readme, /Add Cluster…/);
    assert.doesNotMatch(readme, /\bnpm\b|clone/);
  });

  // The extension page removes relative links, and shows neither packaged nor embedded pictures.
  it('has a README without pictures and links', async () => {
    assert.doesNotMatch(await read('readme.md'), /\]\(|<img|https?:/);
  });

  it('contains the pictures of the walkthrough', async () => {
    const steps = names.filter((name) => name.startsWith('extension/media/walkthrough/'));
    const texts = await Promise.all(steps.map((name) => readFile(join(folder.path, name), 'utf8')));
    const pictures = [...texts.join('\n').matchAll(/!\[.*\]\((.+)\)/g)];
    assert.ok(pictures.length > 0);
    for (const [, path = ''] of pictures) {
      await access(join(folder.path, 'extension/media/walkthrough', path));
    }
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
