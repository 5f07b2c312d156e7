import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { systemById, systems } from '../../src/systems/registry';

const root = join(__dirname, '../../..');
const source = join(root, 'src');

/** Returns a file's static runtime imports: module names, or files relative to src. */
function importsOf(file: string): string[] {
  const text = readFileSync(join(source, file), 'utf8');
  const found: string[] = [];
  const statement = /^(?:import|export)\s+(?!type\b)[^;]*?from\s+'([^']+)'|^import\s+'([^']+)'/gms;
  for (const [, from, bare] of text.matchAll(statement)) {
    const name = from ?? bare ?? '';
    found.push(
      name.startsWith('.') ? relative(source, resolve(source, dirname(file), name)) : name,
    );
  }
  return found;
}

/** Returns all relative imports of a file, including types and lazy imports. */
function specifiersOf(file: string): string[] {
  const text = readFileSync(join(source, file), 'utf8');
  return Array.from(text.matchAll(/(?:\bfrom |\bimport\(\s*)'(\.[^']+)'/g), ([, name = '']) =>
    relative(source, resolve(source, dirname(file), name)),
  );
}

/** Returns all files and modules that the entry file imports statically, directly or not. */
function transitiveImports(entry: string): { files: Set<string>; modules: Set<string> } {
  const files = new Set<string>();
  const modules = new Set<string>();
  const visit = (file: string): void => {
    if (files.has(file)) return;
    files.add(file);
    for (const name of importsOf(file)) {
      const target = [`${name}.ts`, join(name, 'index.ts')].find((f) => all.has(f));
      if (target === undefined) modules.add(name);
      else visit(target);
    }
  };
  visit(entry);
  return { files, modules };
}

const all = new Set(
  readdirSync(source, { recursive: true, encoding: 'utf8' }).filter((f) => /\.tsx?$/.test(f)),
);
const under = (folder: string): string[] => [...all].filter((f) => f.startsWith(`${folder}/`));

/** Returns the folders that contain a module, outermost first. `core/ports.ts` counts as part of `core/ports`. */
function foldersOf(module: string): string[] {
  const parts = module.split('/');
  const paths = parts.map((_, at) => parts.slice(0, at + 1).join('/'));
  return existsSync(join(source, module)) ? paths : paths.slice(0, -1);
}

/** Maps each folder to the sibling folders that it imports, with one such import. */
function importsBetweenFolders(): Map<string, Map<string, string>> {
  const imports = new Map<string, Map<string, string>>();
  for (const file of all) {
    const own = foldersOf(file.replace(/\.tsx?$/, ''));
    for (const name of specifiersOf(file)) {
      const other = foldersOf(name);
      const depth = own.findIndex((folder, at) => folder !== other[at]);
      const from = own[depth];
      const to = other[depth];
      if (from === undefined || to === undefined) continue;
      const siblings = imports.get(from) ?? new Map<string, string>();
      imports.set(from, siblings.set(to, `${file} imports ${name}`));
    }
  }
  return imports;
}

describe('the layers', () => {
  it('all contain source files whose imports are found', () => {
    for (const folder of [
      'core',
      'systems',
      'openpgp',
      'backupFolder',
      'runtime',
      'vscode',
      'cli',
    ]) {
      assert.ok(under(folder).length > 0, folder);
    }
    assert.ok(
      importsOf('core/operations/backup/writeContent.ts').includes('core/operations/streams'),
    );
  });

  it('keep the editor, the network and all other layers out of the core', () => {
    const network = ['net', 'http', 'https', 'http2', 'tls', 'dgram', 'dns'];
    const forbidden = new Set(['vscode', ...network, ...network.map((n) => `node:${n}`)]);
    for (const file of under('core')) {
      for (const name of importsOf(file)) {
        assert.ok(!forbidden.has(name), `${file} imports ${name}`);
        const isModule = !name.includes('/') || builtinModules.includes(name.replace('node:', ''));
        assert.ok(
          isModule || /^(core\/|text\/|node:|chrono-node\/|semver\/|@exodus\/bytes\/)/.test(name),
          `${file} imports ${name}`,
        );
      }
    }
  });

  it('import the VS Code API only in the editor layer', () => {
    const editor = [...all].filter((f) => importsOf(f).includes('vscode'));
    assert.deepEqual(
      editor.filter((f) => !f.startsWith('vscode/') && f !== 'extension.ts'),
      [],
    );
    assert.ok(!transitiveImports('cli/main.ts').modules.has('vscode'));
    for (const entry of ['servers/workers/operations.worker.ts', 'runtime/operations.ts'])
      assert.ok(!transitiveImports(entry).modules.has('vscode'));
  });

  it('let the editor reach clusters, backup folders and configurations only through operations', () => {
    const filesImporting = (pattern: RegExp) =>
      under('vscode')
        .filter((file) => importsOf(file).some((name) => pattern.test(name)))
        .sort();
    const work =
      /^(backupFolder\/|host\/(locks|state\/activityFolder)|restic\/|openpgp\/|runtime\/(operations|calls|reading|storage|notifications|setup\/(configFiles|findNew|followRenames)|cluster\/(clusterBackups|observations|withAdapter|createCluster)|watch\/\w+Watch))/;
    // These recognize a file that the user has dropped, and run this machine's schedules.
    assert.deepEqual(filesImporting(work), [
      'vscode/import/importFile.ts',
      'vscode/schedules/editorAgent.ts',
    ]);
    // Each path in these is the user's choice, or this machine's own. None may come from a server.
    assert.deepEqual(filesImporting(/^(node:(fs|child_process)|host\/fs\/)/), [
      'vscode/backup/deleteBackup.ts',
      'vscode/clusters/editorCaller.ts',
      'vscode/commands/askQuestion.ts',
      'vscode/commands/download.ts',
      'vscode/contents/shownFile.ts',
      'vscode/history/openAtTime.ts',
      'vscode/machines/localMachine.ts',
      'vscode/machines/serverMemory.ts',
      'vscode/recovery/saveRecoverySheet.ts',
      'vscode/schedules/editorAgent.ts',
      'vscode/store/containerBackupFolder.ts',
    ]);
  });

  it('read files without a size limit only in the listed places', () => {
    const unlimited = /^import \{[^}]*\breadFile(?:Sync)?\b[^}]*\} from 'node:fs(?:\/promises)?'/m;
    const found = [...all].filter((file) => {
      const text = readFileSync(join(source, file), 'utf8');
      return unlimited.test(text);
    });
    assert.deepEqual(found.sort(), [
      // These read /proc, the machine's ID, or our own state.
      'host/environment/container.ts',
      'host/environment/thisMachine.ts',
      'host/locks/processOwner.ts',
      'restic/read/readAll.ts',
      'runtime/program/placeProgram.ts',
      'systems/docker/backup/localMounts.ts',
      'systems/docker/cluster/ownContainer.ts',
      'systems/docker/data/pause/pauseRules.ts',
      'systems/docker/swarm/raftState.ts',
    ]);
  });

  it('do not let a system or shared code import a system that it does not build on', () => {
    const systemOf = (file: string) => /^systems\/(\w+)\//.exec(file)?.[1];
    const systems = new Set(under('systems').flatMap((file) => systemOf(file) ?? []));
    systems.delete('shared');
    assert.ok(systems.size > 4);
    for (const file of under('systems')) {
      const own = systemOf(file);
      if (own === undefined) continue;
      for (const name of specifiersOf(file)) {
        assert.doesNotMatch(name, /^systems\/(formats|formatDetection|registry|catalog)$/, file);
        const system = systemOf(name) ?? '';
        assert.ok(
          system === own || system === systemById(own)?.buildsOn || !systems.has(system),
          `${file} imports ${name}`,
        );
      }
    }
  });

  it('have no sibling folders that import each other in a circle, even for types or lazily', () => {
    const imports = importsBetweenFolders();
    assert.ok(imports.get('core/operations')?.has('core/ports'));
    const done = new Set<string>();
    const visit = (folder: string, path: { folder: string; example: string }[]): void => {
      const start = path.findIndex((step) => step.folder === folder);
      if (start >= 0)
        assert.fail(
          path
            .slice(start)
            .map(({ example }) => example)
            .join('\n'),
        );
      if (done.has(folder)) return;
      for (const [next, example] of imports.get(folder) ?? []) {
        visit(next, [...path, { folder, example }]);
      }
      done.add(folder);
    };
    for (const folder of imports.keys()) visit(folder, []);
  });

  it('let only the systems import a system', () => {
    const folder = new RegExp(`^systems/(${systems.map(({ id }) => id).join('|')})/`);
    for (const file of all) {
      if (file.startsWith('systems/')) continue;
      const own = specifiersOf(file).filter((name) => folder.test(name));
      assert.deepEqual(own, [], file);
    }
  });

  it('load nothing heavy with the extension or the command line', () => {
    for (const entry of ['extension.ts', 'cli/main.ts']) {
      const { modules, files } = transitiveImports(entry);
      for (const heavy of ['openpgp', 'dockerode', 'prom-client', 'chrono-node/en']) {
        assert.ok(!modules.has(heavy), `${entry} loads ${heavy}`);
      }
      assert.ok(!files.has('systems/consul/adapter.ts'), `${entry} loads an adapter`);
    }
    assert.ok(!transitiveImports('cli/commands/list.ts').modules.has('chrono-node/en'));
    // Each of these would slow down every window's start as much as all other code together.
    const { modules } = transitiveImports('extension.ts');
    for (const late of ['zod', 'jsonc-parser']) {
      assert.ok(!modules.has(late), `extension.ts loads ${late}`);
    }
  });

  it('load little more for `list` and `status` than they use', () => {
    // Loading takes most of the time of these commands.
    const entries = [
      'cli/commands/list.ts',
      'cli/commands/onPlatform.ts',
      'cli/commands/status/status.ts',
      'cli/readConfig.ts',
      'runtime/calls/statusOperation.ts',
      'runtime/cluster/clusterBackups.ts',
      'runtime/storage/openFolderOrCopies.ts',
      'systems/consul/adapter.ts',
    ];
    const unused = [
      'backupFolder/copies/listCopies.ts',
      'core/index/',
      'core/operations/replace/replaceData.ts',
      'openpgp/',
      'runtime/operations.ts',
      'sheets/result.ts',
      'systems/consul/restore/',
      'systems/consul/snapshot/reader.ts',
      'systems/kubernetes/cluster/',
      'systems/kubernetes/restore/',
    ];
    const found = entries.flatMap((entry) => {
      const files = [...transitiveImports(entry).files];
      const loaded = unused.filter((start) => files.some((file) => file.startsWith(start)));
      return loaded.map((start) => `${entry} loads ${start}`);
    });
    assert.deepEqual(found, []);
  });

  it('do not load all cluster types for the tree', () => {
    for (const entry of [
      'extension.ts',
      'vscode/store/machineMirror.ts',
      'vscode/machines/serverMachine.ts',
      'runtime/setup/parseWithTypes.ts',
      'runtime/operations.ts',
    ]) {
      const { files } = transitiveImports(entry);
      assert.deepEqual(
        [...files].filter((file) => importsOf(file).includes('systems/registry')),
        [],
        entry,
      );
    }
  });

  it('load a CommonJS package late only through a file that names its exports', () => {
    // Otherwise a bundle exports only `default`, which tests of unbundled files would not notice.
    for (const file of all) {
      const text = readFileSync(join(source, file), 'utf8');
      for (const [, name] of text.matchAll(/await import\('([^'.][^']*)'\)/g)) {
        // ES modules are not affected.
        assert.equal(name, 'openpgp', `${file} loads ${name ?? ''}`);
      }
    }
  });

  it('have their unit tests in the folders of their source', () => {
    const unit = join('test', 'unit');
    const mirrored = readdirSync(join(root, unit), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.parentPath.endsWith('fixtures'))
      .map(({ parentPath }) => relative(root, parentPath));
    assert.deepEqual(
      mirrored.filter((f) => !existsSync(join(source, relative(unit, f)))),
      [],
    );
  });

  it('keep test code out of the package', () => {
    for (const entry of [
      'extension.ts',
      'cli/main.ts',
      'servers/workers/operations.worker.ts',
      'runtime/operations.ts',
    ]) {
      const shipped = [...transitiveImports(entry).files].filter((f) => f.startsWith('..'));
      assert.deepEqual(shipped, []);
    }
  });
});
