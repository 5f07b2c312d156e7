// The relay's container on a manager. It makes the key, prints the ID of its secret, and removes the whole relay when
// it is stopped or its input is silent. So the key never leaves the swarm, and a killed run leaves nothing.
// Run it with "node -e", the relay's name, label and manager's ID, and the seconds of silence.
/* global console, process, require, setTimeout */

const { once } = require('events');
const { text } = require('stream/consumers');
const { setTimeout: sleep } = require('timers/promises');

const [name, label, manager, leaseSeconds] = process.argv.slice(1);
const filters = encodeURIComponent(JSON.stringify({ label: [label] }));
const REMOVAL_MS = 60_000;

async function call(method, path, body) {
  const headers = { 'content-type': 'application/json' };
  const request = require('http').request({ socketPath: '/engine.sock', method, path, headers });
  const [response] = await once(request.end(body && JSON.stringify(body)), 'response');
  const result = JSON.parse((await text(response)) || '{}');
  if (response.statusCode >= 300) throw new Error(result.message);
  return result;
}

/** Removes the matching objects of relays. A secret or network can't be removed before its service. */
async function removeObjects(matches) {
  for (const kind of ['services', 'secrets', 'networks']) {
    for (const object of await call('GET', `/${kind}?filters=${filters}`)) {
      if (await matches(object.Spec ?? object))
        await call('DELETE', `/${kind}/${object.ID ?? object.Id}`);
    }
  }
}

/** Whether an object has lost its gateway, as when a manager is switched off. */
async function isAbandoned({ Name, Labels }) {
  if (Labels[label] !== manager) {
    const nodes = await call('GET', '/nodes');
    return !nodes.some(({ ID, Status }) => ID === Labels[label] && Status.State !== 'down');
  }
  const running = await call('GET', `/containers/json?filters=${filters}`);
  return !running.some(({ Names }) => Names.includes(`/${Name}`));
}

async function removeAbandoned() {
  for (const container of await call('GET', `/containers/json?all=1&filters=${filters}`)) {
    const isOld = Date.now() / 1000 - container.Created > Number(leaseSeconds);
    if (container.State === 'created' && isOld) await call('DELETE', `/containers/${container.Id}`);
  }
  await removeObjects(isAbandoned);
}

async function start() {
  await call('GET', `/containers/${name}/json`).catch((error) => {
    throw new Error(`/var/run/docker.sock does not lead to this engine: ${error.message}`);
  });
  const key = require('crypto').randomBytes(32);
  require('fs').writeFileSync('/run/secrets/key', key, { mode: 0o400 });
  const secret = { Name: name, Labels: { [label]: manager }, Data: key.toString('base64') };
  const { ID } = await call('POST', '/secrets/create', secret);
  console.log(`ready ${ID}`);
  // The next relay tries again.
  await removeAbandoned().catch(() => {});
}

async function end() {
  setTimeout(() => process.exit(1), REMOVAL_MS);
  await started;
  for (;;) {
    await call('POST', `/networks/${name}/disconnect`, { Container: name }).catch(() => {});
    await removeObjects(({ Name }) => Name === name).then(
      () => process.exit(),
      () => sleep(200),
    );
  }
}

const started = start().catch((error) => {
  console.log(error.message);
  process.exit(1);
});
const lease = setTimeout(end, Number(leaseSeconds) * 1000);
process.stdin.on('data', () => lease.refresh());
process.once('SIGTERM', end);
