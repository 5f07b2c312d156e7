import assert from 'node:assert/strict';
import { appendFile, cp, mkdir, readFile, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from './support/cliWorkspace';

const OUT = join(repositoryRoot, 'out');

describe('A sixth system', function () {
  this.timeout(180_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let book: string;

  before(async () => {
    folder = await temporaryFolder('sixth-system');
    const source = join(folder.path, 'src');
    await cp(join(OUT, 'src'), source, { recursive: true });
    await symlink(join(repositoryRoot, 'node_modules'), join(folder.path, 'node_modules'));
    // One folder …
    const own = join(source, 'systems', 'notebook');
    await mkdir(own);
    for (const name of await readdir(join(OUT, 'test/support/notebook'))) {
      const text = await readFile(join(OUT, 'test/support/notebook', name), 'utf8');
      await writeFile(join(own, name), text.replaceAll('../../../src/', '../../'));
    }
    // … and one line in each of the two lists.
    const registry = join(source, 'systems', 'registry.js');
    const text = await readFile(registry, 'utf8');
    const list = 'const systems = [';
    assert.ok(text.includes(list));
    await writeFile(
      registry,
      text.replace(list, `${list}require('./notebook/definition').notebook, `),
    );
    const entry =
      "{ id: 'notebook', ending: '.notes', load: async () => require('./notebook/definition').notebook }";
    await appendFile(join(source, 'systems', 'catalog.js'), `\ncatalog.unshift(${entry});`);
    at = new CliWorkspace(join(folder.path, 'place'), {}, join(source, 'cli', 'main.js'));
    book = join(at.folder, 'book.txt');
    await at.configure({ book: { system: 'notebook', path: './book.txt' } });
    await writeFile(book, 'milk\nbread\n');
  });
  after(() => folder.remove());

  const well = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await at.run(args);
    assert.equal(code, 0, `${args.join(' ')}: ${err}`);
    return out + err;
  };

  it('is backed up, listed, shown and restored without changes to other code', async () => {
    assert.match((await at.run(['status'])).out, /^book +Not restorable .*healthy/m);
    await well('backup', 'book', '--label', 'shopping');
    const { backups } = (await at.json(['list', 'book'])) as {
      backups: { manifest: { id: string; file: string } }[];
    };
    const [backup] = backups.map(({ manifest }) => manifest);
    assert.ok(backup !== undefined && backup.file.endsWith('.notes'));
    assert.match(await well('list'), / copy +no +ok +shopping\n/);
    assert.match(await well('show', backup.id), /^Note +2$/m);
    assert.match(
      await well('show', backup.id, '--contents'),
      /^Notebook backup\n[^]*Contents +2 Note\n/,
    );
    await well('verify', backup.id);

    await writeFile(book, 'nothing\n');
    const planned = await at.run(['restore', backup.id, '--to', 'book', '--dry-run']);
    assert.match(planned.out, /Replaces the 1 notes that are there/);
    await well('restore', backup.id, '--to', 'book', '--yes');
    assert.equal(await readFile(book, 'utf8'), 'milk\nbread\n');
  });

  it('has the optional features that it implements, and no others', async () => {
    assert.match(await well('ls', 'book', '--live'), /milk[^]*bread/);
    const { err } = await at.run(['repair', 'book', '--step', 'first', '--yes']);
    assert.match(err, /A notebook has no guided recovery/);
  });

  it('is not asked to explain unknown files, although it is first in the registry', async () => {
    await writeFile(join(at.folder, 'unknown.bin'), 'Neither a notebook nor a snapshot.');
    const { code, out, err } = await at.run(['verify', './unknown.bin']);
    assert.equal(code, 3);
    assert.doesNotMatch(out + err, /notes are missing/);
  });

  it('reports what is wrong with a damaged backup in its format', async () => {
    await writeFile(join(at.folder, 'cut.notes'), 'Notebook: 3 notes\nmilk\n');
    const { code, err } = await at.run(['show', './cut.notes', '--contents']);
    assert.equal(code, 3);
    assert.match(err, /Some notes are missing\..*\[snapshot\.truncated\]/);
  });
});
