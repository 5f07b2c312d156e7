import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { sharedConsul } from '../../../programs/consul/shared';
import type { RunningConsul } from '../../../programs/consul/server';
import { temporaryFolder } from '../../../programs/folders';
import { CliWorkspace } from '../support/cliWorkspace';

const AWS = {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_ACCESS_KEY_ID: 'made-up',
  AWS_SECRET_ACCESS_KEY: 'made-up',
};

describe('A copy location that never responds', function () {
  this.timeout(120_000);
  const sockets = new Set<Socket>();
  let consul: RunningConsul;
  let server: Server;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    server = createServer((socket) => sockets.add(socket.on('error', () => undefined)));
    server.listen(0, '127.0.0.1');
    [consul, folder] = await Promise.all([sharedConsul(), temporaryFolder('silent-location')]);
  });
  after(async () => {
    for (const socket of sockets) socket.destroy();
    server.close();
    await folder.remove();
  });

  it('does not delay the report of "backup", which says what is kept when it is stopped', async () => {
    const at = new CliWorkspace(folder.path, AWS);
    const { port } = server.address() as AddressInfo;
    // The first backup is compared with the copies, so it asks the location earlier.
    await at.configure({ prod: { system: 'consul', address: consul.address } });
    await at.json(['backup', 'prod']);
    const copies = [`s3://box?endpoint=http://127.0.0.1:${port}`, './elsewhere'];
    await at.configure({
      prod: { system: 'consul', address: consul.address, encryption: 'none', copies },
    });
    const { child, result } = at.start(['backup', 'prod']);
    const events: string[] = [];
    server.on('connection', () => events.push('location asked'));
    child.stdout?.on('data', () => events.push('backup reported'));
    let told = '';
    const isCopied = new Promise<void>((resolve) =>
      child.stderr?.on('data', (text: string) => {
        told += text;
        if (told.includes('was copied to')) resolve();
      }),
    );
    const asked = once(server, 'connection');
    await Promise.race([Promise.all([isCopied, asked]), result]);
    child.kill('SIGTERM');
    const { code, out, err } = await result;
    assert.equal(code, 130, err);
    assert.deepEqual([...new Set(events)], ['backup reported', 'location asked']);
    const [id = ''] = (await at.run(['list', '--quiet'])).out.split('\n');
    assert.ok(id !== '' && out.includes(id), out);
    const elsewhere = join(at.folder, 'elsewhere');
    assert.match(err, new RegExp(`${id} .*"prod" is kept .*backup folder.* was copied to `));
    assert.ok(err.includes(`copied to ${elsewhere}`), err);
    assert.match(err, /not to s3:\/\/box/);
  });

  it('delays "list" only once if the backup folder is empty, and its copies are shown as unknown', async () => {
    const at = new CliWorkspace(join(folder.path, 'empty'), AWS);
    const { port } = server.address() as AddressInfo;
    const prod = {
      system: 'consul',
      address: consul.address,
      copies: [`s3://box?endpoint=http://127.0.0.1:${port}`],
    };
    await at.configure({ prod, staging: prod });
    const { code, out, err } = await at.run(['list']);
    assert.equal(code, 4, err);
    assert.equal(err.match(/are not known: .* did not respond within 10 seconds/g)?.length, 1, err);
    assert.doesNotMatch(out + err, /No backups/);
  });
});
