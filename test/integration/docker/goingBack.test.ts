import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { DatabaseMachine } from '../databases/support/databaseMachine';

const WEB = 'shop-web-1';
const SHOP = `services:
  web:
    image: shell:1
    command: [sh, -c, 'trap exit TERM; sleep 9999 & wait']
    volumes: ['files:/files']
volumes: { files: {} }
`;
const only = (...paths: string[]) =>
  paths.flatMap((path) => ['--only', `volume/node1/shop_files/${path}`]);

describe('Going back from a restore of Docker files', function () {
  this.timeout(300_000);
  let at: DatabaseMachine;
  let port = 0;
  let lookUps = 0;
  let received = 0;
  /** After this many bytes of one connection, the link goes down without the engine's end of it being closed. */
  let cutAfter = Infinity;
  let dead: Socket | undefined;
  const clients: Socket[] = [];
  const proxy = createServer((client) => {
    clients.push(client);
    const engine = connect(at.machine.engine.socket).on('error', () => client.destroy());
    engine.on('data', ({ length }) => (received += length));
    engine.pipe(client).on('error', () => undefined);
    client.on('close', () => engine === dead || engine.destroy());
    client.on('data', (bytes) => {
      if (/^(GET|HEAD) \S+\/archive/.test(bytes.toString('latin1', 0, 200))) lookUps++;
      if (client.bytesRead < cutAfter) return void engine.write(bytes);
      cutAfter = Infinity;
      dead = engine;
      proxy.close();
      for (const one of clients) one.destroy();
    });
  });
  const listen = () => once(proxy.listen(port, '127.0.0.1').unref(), 'listening');

  const inVolume = (script: string) => at.exec(WEB, `cd /files; ${script}`);
  const state = () => inVolume('find . -type f | sort | xargs md5sum');
  const fill = (count: number, text: string) =>
    inVolume(`mkdir -p up; for i in $(seq ${count}); do echo ${text} > up/$i; done`);
  const goBack = (printed: string) =>
    at.restore(/(\w{26})\s+--go-back/.exec(printed)?.[1] ?? printed, '--go-back');
  async function measured<T>(work: () => Promise<T>) {
    lookUps = received = 0;
    return { result: await work(), lookUps, bytes: received };
  }

  before(async () => {
    at = await DatabaseMachine.make();
    await at.machine.up('shop', SHOP);
    await listen();
    ({ port } = proxy.address() as AddressInfo);
    await at.configure({ host: `http://127.0.0.1:${port}`, databases: false });
  });
  beforeEach(() => inVolume('rm -rf ./*'));
  after(async () => {
    proxy.close();
    await at.remove();
  });

  // With up to 200 files, the safety backup has only these.
  for (const count of [60, 210])
    it(`needs few requests for ${count} files of a folder`, async () => {
      await fill(count, 'old');
      await inVolume('echo same > up/0; ln up/0 up/00; echo log > up/2-wal');
      await inVolume(count > 200 ? 'true' : 'rm up/00');
      const backup = await at.backUp();
      await fill(count, 'newer');
      await inVolume('echo log > up/1-wal; echo other > up/other');
      const before = await state();
      const forward = await measured(() => at.restore(backup, ...only('up/')));
      assert.equal(
        await inVolume('cat up/1 up/9 up/other; ls up/*-wal'),
        'old\nold\nother\nup/2-wal\n',
      );
      const back = await measured(() => goBack(forward.result));
      assert.equal(await state(), before);
      const counts = `${forward.lookUps} and ${back.lookUps} look-ups`;
      assert.ok(Math.max(forward.lookUps, back.lookUps) < 30, counts);
    });

  it('does not read a large file beside the chosen ones', async () => {
    await fill(6, 'old');
    const backup = await at.backUp();
    await fill(6, 'newer');
    await inVolume('ln up/1 up/0; head -c 100000000 /dev/zero > up/3-large');
    const { result, bytes } = await measured(() =>
      at.restore(backup, ...only('up/1', 'up/2', 'up/3', 'up/4', 'up/5')),
    );
    assert.equal(await inVolume('cat up/[1-6]'), `${'old\n'.repeat(5)}newer\n`);
    assert.ok(bytes < 80_000_000, `${bytes} bytes`);
    await goBack(result);
    assert.equal(await inVolume('cat up/[0-6]'), 'newer\n'.repeat(7));
  });

  it('works with names of 255 bytes', async () => {
    const names = ['n'.repeat(255), `${'ü'.repeat(127)}n`];
    const write = (text: string) => inVolume(`echo ${text} | tee ${names.join(' ')}`);
    await write('old');
    const backup = await at.backUp();
    await write('newer');
    const printed = await at.restore(backup, ...only(...names));
    assert.equal(await inVolume('cat ./*'), 'old\nold\n');
    await goBack(printed);
    assert.equal(await inVolume('cat ./*'), 'newer\nnewer\n');
  });

  it('names a dead connection that could still write, and works when that has ended', async () => {
    const write = () => inVolume('for f in a b; do head -c 4000000 /dev/urandom > $f; done');
    await write();
    const backup = await at.backUp();
    await write();
    const before = await state();
    cutAfter = 6_000_000;
    const repair = () => at.cli.run(['repair', 'shop', '--go-back', '--yes']);
    try {
      assert.equal((await at.tryRestore(backup, ...only('a', 'b'))).code, 1);
      await listen();
      const { code, out, err } = await repair();
      assert.equal(code, 3, err + out);
      assert.match(err.replace(/\s+/g, ' '), /could still write to shop_files.*dial-stdio/);
    } finally {
      dead?.destroy();
    }
    const { code, out, err } = await repair();
    assert.equal(code, 0, err + out);
    assert.equal(await state(), before);
  });
});
