import assert from 'node:assert/strict';
import { cp, readFile, symlink, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { build, type BuildOptions, type Plugin } from 'esbuild';
import type { InspectOperations } from '../../../src/runtime/calls/inspectOperations';
import type { InspectedFile } from '../../../src/core/ports';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { backupsOf } from '../../../src/core/backups/backup';
import { systemById } from '../../../src/systems/registry';
import { ScreenPage } from '../../support/pages/screenPage';
import { coreContext } from '../../unit/core/mocks';
import { CliWorkspace } from '../cli/support/cliWorkspace';

/** All that a developer writes: one line that records the fact, and one that words it. */
const EDITS = [
  [/model[\\/]manifest\.ts$/, 'label: z.string().optional(),', 'rack: z.string().optional(),'],
  [
    /sheets[\\/]backup\.ts$/,
    '[FACT.cluster, manifest.cluster],',
    "['Rack', manifest.rack, { row: true }],",
  ],
] as const;

/** A mock of the plain data classes that a row of the tree is made of. */
const MOCK_VSCODE = `
  exports.TreeItem = class { constructor(label) { this.label = label; } };
  exports.MarkdownString = class { constructor(value) { this.value = value; } };
  exports.ThemeIcon = exports.ThemeColor = class { constructor(id) { this.id = id; } };`;

const withNewFact: Plugin = {
  name: 'new fact',
  setup(bundler) {
    for (const [filter, before, line] of EDITS) {
      bundler.onLoad({ filter }, async ({ path }) => {
        const source = await readFile(path, 'utf8');
        assert.ok(source.includes(before), `${path} does not contain ${before}`);
        return { contents: source.replace(before, before + line), loader: 'ts' };
      });
    }
  },
};

interface Editor {
  inspectOperations: InspectOperations;
  backupItem(node: object, now: Date): { description: string; tooltip: { value: string } };
}

describe('A new fact about a backup that is defined in one place @repeatable', function () {
  this.timeout(180_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let editor: Editor;
  let shown: InspectedFile;

  async function bundle(name: string, options: BuildOptions): Promise<string> {
    const outfile = join(folder.path, name);
    await build({
      absWorkingDir: repositoryRoot,
      bundle: true,
      plugins: [withNewFact],
      loader: {
        '.sh': 'text',
        '.sql': 'text',
        '.lua': 'text',
        '.py': 'text',
        '.script.js': 'text',
      },
      define: { __VERSION__: '"1.0.0"' },
      outfile,
      ...options,
    });
    return outfile;
  }

  before(async () => {
    folder = await temporaryFolder('new-fact');
    await symlink(
      join(repositoryRoot, 'node_modules'),
      join(folder.path, 'node_modules'),
      'junction',
    );
    const vscode = join(folder.path, 'vscode.js');
    await writeFile(vscode, MOCK_VSCODE);
    const node = {
      platform: 'node',
      packages: 'external',
      alias: { vscode },
      logLevel: 'error',
    } as const;
    const cli = await bundle('cli.js', { ...node, entryPoints: ['src/cli/main.ts'] });
    const contents =
      "export * from './runtime/calls/inspectOperations'; export * from './vscode/tree/backupItem';";
    const stdin = { contents, resolveDir: join(repositoryRoot, 'src') };
    editor = createRequire(__filename)(await bundle('editor.js', { ...node, stdin })) as Editor;

    at = new CliWorkspace(folder.path, {}, cli);
    await at.configure({ prod: { system: 'consul', address: `unix://${folder.path}/none.sock` } });
    await cp(join(repositoryRoot, 'test/support/stored/version1/vault'), at.backupFolder, {
      recursive: true,
    });
    const path = join(at.backupFolder, 'prod', 'latest.snap');
    const manifest = JSON.parse(await readFile(`${path}.manifest.json`, 'utf8')) as object;
    await writeFile(`${path}.manifest.json`, JSON.stringify({ ...manifest, rack: 'north 7' }));
    const request = {
      source: { kind: 'file', path },
      decryption: {},
      editor: 'clusterBackup.snapshot',
    } as const;
    shown = await editor.inspectOperations.inspect(request, coreContext());
  });
  after(() => folder.remove());

  it('appears in the tree and its tooltip', () => {
    const entry = { key: 'prod', config: {}, judged: {}, definition: systemById('consul') };
    const [backup] = backupsOf([shown.backup ?? assert.fail()]);
    const item = editor.backupItem({ entry, backup }, new Date());
    assert.match(item.description, /north 7/);
    assert.match(item.tooltip.value, /Rack \| north 7/);
  });

  it('appears on the page', async () => {
    const path = await bundle('page.js', { entryPoints: ['src/webview/backup/main.tsx'] });
    const screen = await ScreenPage.open('backup');
    try {
      await screen.page.route('**/backup.js', (route) => route.fulfill({ path }));
      await screen.page.reload();
      await screen.reply({
        type: 'state',
        name: 'latest',
        state: { kind: 'shown', shown },
        file: 'same',
      });
      const details = screen.page.getByRole('region', { name: 'Details' });
      assert.match(await details.innerText(), /Rack\s+north 7/);
    } finally {
      await screen.close();
    }
  });

  it('appears in show and in --json', async () => {
    const { out, err } = await at.run(['show', 'latest.snap']);
    assert.match(out, /^Rack +north 7$/m, out + err);
    assert.match(JSON.stringify(await at.json(['show', 'latest.snap'])), /"rack":"north 7"/);
  });
});
