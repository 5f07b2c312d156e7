import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';

const BROKER = 'shop-broker-1';
const SHOP = `services:
  broker:
    image: rabbitmq:4
    environment: { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '+S 1 +sbwt none +sbwtdcpu none +sbwtdio none' }
    volumes: ['queues:/var/lib/rabbitmq']
volumes: { queues: {} }
`;
const post = (path: string, body: object) =>
  `busybox wget -qO- --header 'Content-Type: application/json' --post-data '${JSON.stringify(body)}' http://guest:guest@127.0.0.1:15672/api/${path}`;
const DECLARE = post('definitions', {
  queues: [{ name: 'orders', vhost: '/', durable: true, auto_delete: false, arguments: {} }],
});
/** The server responds after it has confirmed the message. */
const PUBLISH = post('exchanges/%2F/amq.default/publish', {
  properties: { delivery_mode: 2 },
  routing_key: 'orders',
  payload: 'order',
  payload_encoding: 'string',
});
const PEEK = post('queues/%2F/orders/get', {
  count: 10_000,
  ackmode: 'ack_requeue_true',
  encoding: 'auto',
});

describe('A busy RabbitMQ under a generated host name', () => {
  let at: DatabaseMachine;
  let backup: string;
  let confirmed: number;
  const countMessages = async () => (JSON.parse(await at.until(BROKER, PEEK)) as unknown[]).length;

  async function assertRestored(): Promise<void> {
    assert.ok((await countMessages()) >= confirmed);
    const restored = await at.machine.containers();
    await at.machine.up('shop', SHOP);
    assert.deepEqual(await at.machine.containers(), restored);
  }

  before(async () => {
    at = await DatabaseMachine.make('rabbitmq:4');
    await at.machine.up('shop', SHOP);
    await at.until(BROKER, DECLARE);
    const load = `while sleep 0.1; do ${PUBLISH} | grep true >>/tmp/confirmed; done`;
    await at.machine.engine.docker('exec', '-d', BROKER, 'sh', '-c', load);
    confirmed = Number(await at.until(BROKER, 'wc -l </tmp/confirmed | grep ..'));
    backup = await at.backUp();
  });
  after(() => at.remove());

  it('has each confirmed message after a loss', async () => {
    await at.machine.lose();
    assert.doesNotMatch(await at.restore(backup), /its\s+queues/);
    await assertRestored();
  });

  it('gets its name back with its volume, after Compose has created the container again', async () => {
    await at.machine.engine.docker('rm', '-f', BROKER);
    await at.machine.up('shop', SHOP);
    const printed = await at.restore(
      backup,
      '--only',
      'volume/shop_queues',
      '--conflict',
      'replace',
    );
    assert.doesNotMatch(printed, /its\s+queues/);
    await assertRestored();
  });

  it('is a problem if it keeps another name', async () => {
    await at.machine.up('shop', SHOP.replace('    image:', '    hostname: other\n    image:'));
    const choices = ['--only', 'volume/shop_queues', '--conflict', 'replace'];
    const { code, out } = await at.tryRestore(backup, ...choices);
    assert.equal(code, 4, out);
    assert.match(out, /NOT WORKING[^]*its\s+queues/);
  });
});
