import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { isItemised, restoresFromBackupFolder } from '../../src/core/ports';
import { restoresFromBackupFolder as offersRestore } from '../../src/sheets/backupFolder';
import { catalog, loadSystems } from '../../src/systems/catalog';
import { systems } from '../../src/systems/registry';

const source = join(__dirname, '../../../src');

/** The IDs of cluster types and their formats, and words that belong to one of them. */
const TYPE_WORDS = new Set([
  ...systems.flatMap(({ id, format }) => [id, format?.id ?? id]),
  'docker',
  'compose',
  'mke',
  'raft',
  'stack',
  'stacks',
  'datacenter',
  'kvs',
  'acl',
  'hashicorp',
  'bao',
  'shamir',
]);

/** The words that a file or folder of shared code may contain. */
const EXCEPTIONS: Record<string, string[]> = {
  // The agent can be deployed on a swarm or on Kubernetes, whichever clusters it backs up.
  'cli/agent/units/': ['swarm', 'docker', 'stack', 'kubernetes'],
  'cli/commands/agent.ts': ['swarm', 'docker', 'stack', 'kubernetes'],
  'cli/agent/startSchedules.ts': ['kubernetes'],
  'vscode/servers/addServer.ts': ['kubernetes'],
  'host/environment/thisMachine.ts': ['kubernetes'],
  'servers/': ['kubernetes'],
  // A refused login to an engine is not about a stored secret, and an error does not name its cluster.
  'cli/terminal/laptop.ts': ['docker'],
  // Examples and advice in the help.
  'cli/program.ts': ['consul', 'swarm'],
  'cli/commands/init/init.ts': ['consul', 'swarm'],
  'cli/commands/backup/backup.ts': ['consul', 'swarm', 'raft', 'stack'],
  'cli/commands/show/inspect.ts': ['consul'],
  'cli/options/restoreChoices.ts': ['stack', 'consul', 'etcd', 'nomad', 'docker'],
  // A command that takes a password.
  'core/masking/shapes.ts': ['docker'],
  // A volume with such a name has data, and not a log that is rotated.
  'core/protection/normalLosses.ts': ['raft'],
  // The manifest's `index` and `term`, which any type that uses Raft can set.
  'core/model/backupFacts.ts': ['raft'],
  'core/operations/undo/order.ts': ['raft'],
  'sheets/backup.ts': ['raft'],
  'sheets/backupsTable.ts': ['raft'],
  'sheets/backupPage.ts': ['raft'],
  // The name of the YAML form of an object. It is part of the addresses of tabs that the editor reopens.
  'core/ports/inspect.ts': ['compose'],
  'runtime/messages/fileMessages.ts': ['compose'],
  'vscode/contents/': ['compose'],
  'vscode/documents/': ['compose'],
  // The released name of the backup folder: in paths, in the configuration and in the JSON of `status --deep`.
  'host/environment/': ['vault'],
  'runtime/storage/snapMigration.ts': ['vault'],
  'cli/agent/clusterTest.ts': ['vault'],
  'cli/agent/units/container.ts': ['vault'],
  'cli/agent/units/userSetup.ts': ['vault'],
  'cli/commands/status/doctor.ts': ['vault'],
  'cli/doctor/check.ts': ['vault'],
  'cli/doctor/checkBackupFolder.ts': ['vault'],
  'core/config/liftConfig.ts': ['vault'],
  'host/fs/errors.ts': ['vault'],
  // A released `kind` in the JSON of a plan.
  'core/model/changeTypes.ts': ['swarm'],
  // A released view type.
  'ids.ts': ['raft'],
  // The stack of an `Error`.
  'core/errors.ts': ['stack'],
  // The AWS client's `middlewareStack`.
  'backupFolder/copies/s3/objectLock.ts': ['stack'],
};

/** In released codes, fields and flags, "vault" means the backup folder. Alone in quotes, it may be the type's ID. */
const BACKUP_FOLDER_NAMES =
  /\b(vaultSilent|vault_free_bytes)\b|(?<!['"`/])\bvault\b|\bvault(?=[.\\-])/g;

/** Returns the words of a file's code and texts, with names split at capitals. Comments may give examples. */
function wordsOf(content: string): Set<string> {
  const code = content.replace(/^ *(\/\/|\/?\*).*$/gm, '').replace(BACKUP_FOLDER_NAMES, '');
  const words = code.replaceAll('DC/OS', 'dcos').match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g) ?? [];
  return new Set(words.map((word) => word.toLowerCase()));
}

describe('Shared code', () => {
  const found = readdirSync(source, { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll(sep, '/'))
    .filter((file) => /\.tsx?$/.test(file) && !/^(systems|archives|databases)\//.test(file))
    .flatMap((file) =>
      [...wordsOf(readFileSync(join(source, file), 'utf8'))]
        .filter((word) => TYPE_WORDS.has(word))
        .map((word) => ({ file, word })),
    );
  const allowed = Object.entries(EXCEPTIONS).flatMap(([path, words]) =>
    words.map((word) => ({ path, word })),
  );
  const covers = (exception: (typeof allowed)[number], use: (typeof found)[number]) =>
    use.file.startsWith(exception.path) && use.word === exception.word;

  it('names no cluster type, and no term of one', () => {
    const forbidden = found.filter((use) => !allowed.some((exception) => covers(exception, use)));
    assert.deepEqual(forbidden, []);
  });

  it('may say "vault" for the backup folder, but not for the cluster type', () => {
    const ofType = [
      "system === 'vault'",
      'isVault',
      'vaultErrors',
      'VAULT_ADDR',
      'a Vault snapshot',
      'systems/vault/api',
    ];
    const ofFolder = ["'vault.locked'", 'manifest.vault'];
    assert.deepEqual(
      [...ofType, ...ofFolder].filter((code) => wordsOf(code).has('vault')),
      ofType,
    );
  });

  it('needs each of its exceptions', () => {
    const unused = allowed.filter((exception) => !found.some((use) => covers(exception, use)));
    assert.deepEqual(unused, []);
  });
});

/** Has the required fields of every type. No request is sent. */
const CONNECTION = { address: 'https://cluster.invalid', project: 'p', token: { env: 'TOKEN' } };

describe('The cluster types', () => {
  for (const definition of systems) {
    it(`offer the backups and restores that the adapter of ${definition.id} implements`, async () => {
      const { id, capabilities, format } = definition;
      const create = await definition.load();
      const cluster = { name: 'prod', system: id, connection: CONNECTION, secrets: {} };
      const adapter = create(cluster, {}, { state: join(tmpdir(), 'unused') });
      await adapter.close();
      const hasBackupFolderMode = capabilities.modes.some(({ hosted }) => hosted !== true);
      const hasHostedMode = capabilities.modes.some(({ hosted }) => hosted === true);
      assert.equal(hasBackupFolderMode, adapter.backup !== undefined);
      assert.equal(hasBackupFolderMode, format !== undefined);
      assert.equal(hasHostedMode, capabilities.hosted !== undefined);
      const walker = (await format?.load(() => import('../../src/systems/formats')))?.walker;
      assert.equal(capabilities.inside !== undefined, walker !== undefined);
      assert.equal(offersRestore(definition), restoresFromBackupFolder(adapter));
      const single = capabilities.inside?.restores ?? capabilities.secretByName;
      assert.equal(single !== undefined, isItemised(adapter, { only: [] }));
    });
  }

  it('have one format that explains unrecognized files of each packing', () => {
    const packings = systems.flatMap(({ format }) => format?.fallbackFor ?? []);
    assert.deepEqual(packings.sort(), ['any', 'gzip', 'tar']);
  });

  it('name only their own modes for the backup folder as fallbacks of a safety backup', () => {
    for (const { modes } of systems.map(({ capabilities }) => capabilities)) {
      for (const fallback of modes.flatMap(({ safetyFallback }) => safetyFallback ?? [])) {
        assert.ok(
          modes.some(({ id, hosted }) => id === fallback && hosted !== true),
          fallback,
        );
      }
    }
  });
});

describe('the catalog of cluster types', () => {
  it('has the types of the registry, with their endings', async () => {
    assert.deepEqual(await loadSystems(), systems);
    assert.deepEqual(
      catalog.map(({ id, ending, looseEndings }) => [id, ending, looseEndings]),
      systems.map(({ id, format, capabilities }) => [
        id,
        format?.ending,
        capabilities.looseEndings,
      ]),
    );
  });
});
