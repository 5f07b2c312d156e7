import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cli } from '../../../../src/cli/cli';
import { followStoredSecrets } from '../../../../src/cli/storedSecrets';
import type { SecretNeed } from '../../../../src/core/config/secrets';
import { installedAgent } from '../../../../src/host/environment/installedAgent';
import { readSecretStore } from '../../../../src/host/environment/secretStore';
import { readPreviousSecrets } from '../../../../src/runtime/secrets/environmentSecret';
import { readAgentSecrets, storePassphrase } from '../../../../src/servers/agentSecrets';
import {
  adoptChangedPassphrase,
  changeForSchedules,
} from '../../../../src/vscode/secrets/scheduleSecrets';
import { findOutdatedSecrets } from '../../../../src/vscode/schedules/agentSecrets';
import type { Services } from '../../../../src/vscode/services';
import { sampleEntry } from '../../../support/editor/entries';
import { temporaryFolder } from '../../../programs/folders';
import { installSchedulers } from '../../../support/machines/schedulers';
import { waitFor } from '../../../programs/wait';

const PW = 'CLUSTER_BACKUP_SECRET_PW';
const CONFIG = '/prod.jsonc';
const NEW = 'it\'s "my" $ecret `id` \\n';

if (process.platform !== 'win32')
  describe('The stored secrets, with a stand-in for crontab', () => {
    const original = { ...process.env };
    let folder: Awaited<ReturnType<typeof temporaryFolder>>;
    const inFolder = (name: string) => join(folder.path, name);
    const userConfig = () => inFolder('cluster-backup.jsonc');
    const current = async () => (await readAgentSecrets(userConfig()))[PW];
    const previous = async () => readPreviousSecrets(await readAgentSecrets(userConfig()), PW);
    const isMisread = async () => PW in (await readSecretStore(userConfig())).store.misread;
    const change = (value: string) =>
      storePassphrase(userConfig(), { variable: PW, value, previous: [], config: CONFIG });
    const write = (text: string) => appendFile(inFolder('secrets'), `export ${PW}=${text}\n`);
    const seenByShell = () =>
      execFileSync('/bin/sh', ['-c', `. ./secrets; printf %s "$${PW}"`], {
        cwd: folder.path,
        env: {},
      }).toString();

    beforeEach(async () => {
      folder = await temporaryFolder('store');
      await installSchedulers(folder.path, inFolder('table'));
      const agent = `cluster-backup agent --config ${CONFIG} --once --quiet`;
      await writeFile(inFolder('table'), `* * * * * . ${inFolder('secrets')} && ${agent}\n`);
      process.env['PATH'] = `${folder.path}:${original['PATH'] ?? ''}`;
      process.env['CLUSTER_BACKUP_HOME'] = folder.path;
    });
    afterEach(async () => {
      delete process.env['CLUSTER_BACKUP_HOME'];
      Object.assign(process.env, original);
      await folder.remove();
    });

    for (const [text, meant] of [
      ['"kV7#mQ2x$Lp9wZr4"', 'kV7#mQ2x$Lp9wZr4'],
      ['"costs $15 a day"', 'costs $15 a day'],
      ['a whole sentence', 'a whole sentence'],
      ['back\\slash', 'back\\slash'],
      ['"a \\"b\\" \\$c \\\\ \nd"'],
      ["'it'\\''s $5' # a comment"],
      ['"$(echo computed)"'],
    ] as [string, string?][])
      it(`have the value that sh saw in ${JSON.stringify(text)}`, async () => {
        await write(text);
        assert.equal(await current(), seenByShell());
        assert.equal(await isMisread(), meant !== undefined);
        assert.equal((await previous())[0], meant);
      });

    it('run no file that cron has not run', async () => {
      await writeFile(inFolder('table'), '');
      await write(`"$(touch ${inFolder('ran')})"`);
      assert.equal(await current(), undefined);
      assert.ok(!existsSync(inFolder('ran')));
    });

    it('keep every previous passphrase', async () => {
      await write('"cut$short"');
      await change('second');
      await change(NEW);
      assert.deepEqual([await current(), await isMisread()], [NEW, false]);
      assert.deepEqual((await previous()).sort(), ['cut', 'cut$short', 'second']);
    });

    it('do not go back to an earlier value when another line is added', async () => {
      await write('"first"');
      await writeFile(inFolder('table'), '');
      await change(NEW);
      await appendFile(inFolder('secrets'), 'export OTHER="added"\n');
      assert.equal((await readAgentSecrets(userConfig()))['OTHER'], 'added');
      assert.equal(await current(), NEW);
    });

    it('are not replaced if their file is damaged', async () => {
      await writeFile(inFolder('secrets.json'), '{"version":1,');
      await assert.rejects(change(NEW), { code: 'config.unreadable' });
      assert.equal(await readFile(inFolder('secrets.json'), 'utf8'), '{"version":1,');
    });

    it('replace a stale variable of an agent, also while it runs', async () => {
      await change('first');
      const env = { [PW]: 'stale' };
      const mockCli = {
        terminal: { env },
        services: { folders: () => Promise.resolve({ configFile: userConfig() }) },
        configurationFile: () => Promise.resolve(CONFIG),
      } as unknown as Cli;
      await followStoredSecrets(mockCli, async () => {
        assert.deepEqual(Object.values(env), ['first']);
        await change(NEW);
        await waitFor('the new value', () => Promise.resolve(env[PW] === NEW || undefined), {
          timeoutMs: 30_000,
        });
      });
    });

    it('are lacked only by a cluster with scheduled work', async () => {
      const secrets = {
        stored: () => Promise.resolve(NEW),
        buckets: { all: () => Promise.resolve({}) },
      };
      const mockServices = {
        machines: { local: { secrets, folders: { configFile: userConfig() } } },
      } as unknown as Services;
      const entry = sampleEntry('consul');
      const lackedWith = async (policy: object) => {
        const config = {
          ...entry.config,
          file: CONFIG,
          encryption: { passphrase: { secret: 'pw' } },
          policy,
        };
        return (await findOutdatedSecrets(mockServices, CONFIG, [{ ...entry, config }]))?.variables;
      };
      assert.equal(await lackedWith({ keepManual: '1w' }), undefined);
      assert.deepEqual(await lackedWith({ schedules: [{ interval: '1d', count: 7 }] }), [PW]);
    });

    it('follow the editor, and the editor follows them', async () => {
      const need = { reference: { secret: 'pw' }, file: CONFIG, opens: {} } as SecretNeed;
      let inEditor = 'of another cluster';
      const mockEditor = {
        stored: () => Promise.resolve(inEditor),
        store: (_: SecretNeed, value: string) => Promise.resolve(void (inEditor = value)),
        acceptPrevious: () => Promise.resolve(),
      };
      await change('first');
      await changeForSchedules(mockEditor, need, NEW);
      assert.equal(await current(), 'first');
      inEditor = 'first';
      await changeForSchedules(mockEditor, need, NEW);
      assert.deepEqual([await current(), await previous()], [NEW, ['first']]);
      const secrets = new Map(Object.entries(await readAgentSecrets(userConfig())));
      await adoptChangedPassphrase(mockEditor, need, installedAgent('', secrets));
      assert.equal(inEditor, NEW);
    });
  });
