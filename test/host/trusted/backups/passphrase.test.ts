import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { commands } from '../../../../src/ids';
import { checkSecretPersistence } from '../../../../src/vscode/secrets/secretStore';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';

describe('Passphrases in the editor @repeatable', () => {
  let services: Services;
  const encryption = { passphrase: { secret: 'vault.passphrase' } };
  before(async () => {
    services = await activatedServices();
    // These tests send no request to the cluster.
    await configure(services, {
      clusters: { kept: { system: 'consul', address: 'unix:///nobody/consul.sock', encryption } },
    });
  });
  after(async () => {
    services.ui = editorUi;
    await unconfigure(services);
  });
  const entry = () => {
    const [first] = services.store.entries;
    assert.ok(first);
    return first;
  };
  const decryption = async () => (await services.store.resolve(entry(), 'stored')).decryption;

  it('are asked for again until both entries match', async () => {
    const ui = scriptedUi({
      inputs: ['one passphrase', 'noe passphrase', 'one passphrase', 'one passphrase'],
    });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.enterSecrets, { entry: entry() });
    assert.match(ui.asked.join('\n'), /^The passphrases did not match\. .*Enter the passphrase/m);
    assert.deepEqual(await decryption(), { passphrase: 'one passphrase' });
  });

  it('can be changed, and the previous passphrase is kept for decryption', async () => {
    const ui = scriptedUi({ inputs: ['another passphrase', 'another passphrase'] });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.changePassphrase, { entry: entry() });
    assert.match(ui.told.join(), /New backups of "kept" use the new passphrase/);
    assert.deepEqual(await decryption(), {
      passphrase: 'another passphrase',
      previousPassphrases: ['one passphrase'],
    });
  });

  it('cause a warning when the editor does not store secrets permanently', async () => {
    const memory = () => {
      const stored = new Map<string, string>();
      return {
        get: (key: string) => stored.get(key),
        store: (key: string, value: string) => void stored.set(key, value),
        update: (key: string, value: string) => void stored.set(key, value),
      };
    };
    const globalState = memory() as unknown as vscode.Memento;
    const secrets = () => memory() as unknown as vscode.SecretStorage;
    const kept = secrets();
    const start = (of: vscode.SecretStorage, browser: boolean) =>
      checkSecretPersistence(
        { secrets: of, globalState } as unknown as vscode.ExtensionContext,
        browser,
      );
    assert.match((await start(kept, true)) ?? '', /may forget/);
    assert.equal(await start(kept, true), undefined);
    await kept.store('mark', 'of another profile');
    assert.equal(await start(kept, false), undefined);
    assert.match((await start(secrets(), false)) ?? '', /does not store secrets permanently/);
  });

  it('do not hide a configuration problem, which is shown at its line', async () => {
    const file = join(workspaceFolder(), 'cluster-backup.jsonc');
    const before = await readFile(file);
    await writeFile(
      file,
      '{ "clusters": {\n"a": { "system": "consul" },\n"a": { "system": "consul" } } }',
    );
    try {
      const found = () => vscode.languages.getDiagnostics(vscode.Uri.file(file));
      await until('the doubled cluster', () =>
        found().some(({ source, range }) => source === 'Cluster Backup' && range.start.line === 2),
      );
    } finally {
      await writeFile(file, before);
      await services.store.reload();
    }
  });
});
