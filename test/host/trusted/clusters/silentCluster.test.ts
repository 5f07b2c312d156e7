import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { UNDELIVERED_FILE } from '../../../../src/backupFolder/names';
import { writeSampleBackup } from '../../../support/editor/folderBackups';
import {
  activatedServices,
  configure,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';

describe('A cluster that never responds', () => {
  it('delays neither the verdict nor the health of another', async () => {
    const services = await activatedServices();
    const { store, policyStatus } = services;
    const backupFolder = join(workspaceFolder(), 'vault');
    for (const name of ['silent', 'other'])
      await writeSampleBackup(backupFolder, name, { created: new Date(), check: 'ok' });
    // Opening a pipe blocks like a call to a disconnected share.
    const pipe = join(backupFolder, 'silent', UNDELIVERED_FILE);
    execFileSync('mkfifo', [pipe]);
    const sockets: Socket[] = [];
    const servers = [
      createServer((one) => sockets.push(one)),
      createServer((one) => one.destroy()),
    ];
    await Promise.all(servers.map((one) => once(one.listen(0, '127.0.0.1'), 'listening')));
    const [silent, other] = servers.map((one) => ({
      system: 'consul',
      address: `http://127.0.0.1:${(one.address() as AddressInfo).port}`,
      backupFolder,
    }));
    const entryOf = (name: string) => store.entries.find(({ config }) => config.name === name);
    let wasSilentListed: boolean | undefined;
    const listener = policyStatus.onDidChange((entry) => {
      if (entry?.config.name === 'other' && policyStatus.of(entry).verdict?.backup)
        wasSilentListed ??= entryOf('silent')?.listed;
    });
    const configured = configure(services, { clusters: { silent, other } });
    try {
      await until('the verdict of the other cluster', () => wasSilentListed !== undefined);
      assert.equal(wasSilentListed, false);
      await until('its health', () => entryOf('other')?.health.state === 'unreachable');
      assert.equal(entryOf('silent')?.health.state, 'unknown');
    } finally {
      listener.dispose();
      const writer = openSync(pipe, 'r+');
      rmSync(pipe);
      closeSync(writer);
      for (const socket of sockets) socket.destroy();
      for (const server of servers) server.close();
      await configured;
      await unconfigure(services);
    }
  });
});
