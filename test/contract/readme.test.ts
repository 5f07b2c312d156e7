import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SystemDefinition } from '../../src/core/ports';
import { restoresFromBackupFolder } from '../../src/sheets/backupFolder';
import { systems as allSystems } from '../../src/systems/registry';

/** The rows in their order, each with its name on the page of tested versions. */
const ROWS = {
  consul: /^Consul/,
  swarm: /Swarm/,
  ucp: /^UCP/,
  dcos: /^DC\/OS/,
  upsun: /^Upsun/,
  docker: /^Docker(?! Swarm)/,
  kubernetes: /^Kubernetes/,
  etcd: /^etcd/,
  nomad: /^Nomad/,
  vault: /Vault/,
};
const rowOf = ({ id }: SystemDefinition): number => Object.keys(ROWS).indexOf(id);

/** OpenBao shares Vault's row and page. */
const systems = allSystems.filter(({ id }) => id !== 'openbao').sort((a, b) => rowOf(a) - rowOf(b));

const read = (name: string): string => readFileSync(join(__dirname, '../../..', name), 'utf8');

/** Returns the cells of the first table after a heading, without the line below its header. */
function tableOf(page: string, heading: string): string[][] {
  const text = read(page);
  assert.ok(text.includes(heading), heading);
  const [table = ''] = /(?:^\|.*\n)+/m.exec(text.slice(text.indexOf(heading))) ?? [];
  return table
    .trim()
    .split('\n')
    .filter((_, index) => index !== 1)
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim().replaceAll('**', '')),
    );
}

const yesIf = (condition: unknown): string => (condition ? 'yes' : 'no');

/** What needs a file in the backup folder does not work for backups on the platform. */
function withFiles(system: SystemDefinition): string {
  if (system.capabilities.exports) return 'Marathon exports';
  if (!restoresFromBackupFolder(system)) return 'no';
  return system.capabilities.hosted ? 'yes, in your folder' : 'yes';
}

const CELLS: Record<string, (system: SystemDefinition) => string> = {
  'Backups are stored': (system) =>
    [
      ...(restoresFromBackupFolder(system) ? ['in your folder'] : []),
      ...(system.capabilities.hosted ? ['on the platform'] : []),
    ].join(', or '),
  'Encrypt and copy': withFiles,
  'Browse, search and compare': (system) => (system.capabilities.inside ? withFiles(system) : 'no'),
  'Restore one object': ({ capabilities }) =>
    yesIf(capabilities.inside?.restores ?? capabilities.secretByName),
  'Undo changes': ({ capabilities }) => yesIf(capabilities.undo),
  'Rehearse a restore': (system) =>
    system.capabilities.hosted?.rehearse
      ? 'yes, on the platform'
      : yesIf('loadRehearsal' in system),
  'Guided recovery': ({ capabilities }) => yesIf(capabilities.recovery),
};

describe('The tables of cluster types', () => {
  const [, ...types] = tableOf('README.md', '## Cluster types');
  const [header = [], ...abilities] = tableOf('docs/README.md', '## What each type can do');

  it('have a row for each cluster type', () => {
    for (const rows of [types, abilities]) {
      assert.deepEqual(
        rows.map(([cell = '']) => /(\w+)\.md\)/.exec(cell)?.[1]),
        systems.map(({ id }) => (id === 'docker' ? 'compose' : id)),
      );
    }
  });

  it('match the capabilities of each type', () => {
    assert.deepEqual(header.slice(1), Object.keys(CELLS));
    assert.deepEqual(
      abilities.map((row) => row.slice(1)),
      systems.map((system) => Object.values(CELLS).map((cellOf) => cellOf(system))),
    );
    for (const system of systems) {
      assert.ok(restoresFromBackupFolder(system) || system.capabilities.hosted?.restore, system.id);
    }
  });

  it('name the same mocks and versions as the page of tested versions', () => {
    const tested = tableOf('docs/reference/limits.md', '# Tested versions');
    const versionsIn = (text: string) => text.match(/\d+\.\d+/g) ?? [];
    assert.deepEqual(
      types.map(([, , cell = '']) => [cell !== 'only a mock', ...versionsIn(cell)]),
      Object.values(ROWS)
        .map((name) => tested.find(([cell = '']) => name.test(cell)) ?? assert.fail(name.source))
        .map(([, text = '']) => [text.startsWith('Real '), ...versionsIn(text)]),
    );
  });
});

describe("The README and the extension's page", () => {
  it('have only figures of the page on speed', () => {
    const figuresOf = (page: string): string[] => read(page).match(/\d[\d.]* (?:s|[MG]B)\b/g) ?? [];
    const measured = figuresOf('docs/reference/speed.md');
    for (const page of ['README.md', 'media/extensionPage.md']) {
      assert.deepEqual(
        figuresOf(page).filter((figure) => !measured.includes(figure)),
        [],
        page,
      );
    }
  });
});

describe('The glossary for users', () => {
  it('explains only words of the glossary for contributors', () => {
    const binding = tableOf('CONTRIBUTING.md', '## Texts')
      .map(([, words]) => words)
      .join(' ');
    const words = tableOf('docs/glossary.md', '# Glossary')
      .slice(1)
      .flatMap(([cell = '']) => cell.toLowerCase().split(', '));
    assert.deepEqual(
      words.filter((word) => !new RegExp(`\\b${word}\\b`, 'i').test(binding)),
      [],
    );
  });
});
