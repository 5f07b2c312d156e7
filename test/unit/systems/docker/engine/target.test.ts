import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { parseDockerConnection } from '../../../../../src/systems/docker/engine/connectionFields';
import {
  resolveEngineTarget,
  defaultSockets,
} from '../../../../../src/systems/docker/engine/target';
import { isClusterBackupError } from '../../../../../src/core/errors';
import { makeEngineCertificates } from '../../../../programs/docker/certificates';
import { temporaryFolder } from '../../../../programs/folders';
import { noLog } from '../../../../programs/log';

describe('the selection of an engine', () => {
  let home: string;
  let remove: () => Promise<void>;
  let certificates: Awaited<ReturnType<typeof makeEngineCertificates>>;

  const put = async (name: string, text: string): Promise<void> => {
    await mkdir(dirname(join(home, name)), { recursive: true });
    await writeFile(join(home, name), text);
  };
  const idOf = (name: string): string => createHash('sha256').update(name).digest('hex');
  const putContext = (name: string, Host: string): Promise<void> =>
    put(
      `.docker/contexts/meta/${idOf(name)}/meta.json`,
      JSON.stringify({ Name: name, Metadata: {}, Endpoints: { docker: { Host } } }),
    );
  const resolve = (entry: object, env: Record<string, string> = {}, sockets = ['/none.sock']) =>
    resolveEngineTarget(
      parseDockerConnection(entry),
      { HOME: home, USERPROFILE: home, ...env },
      { sockets },
    );
  const refusal = async (entry: object, env: Record<string, string> = {}): Promise<string> => {
    try {
      await resolve(entry, env);
    } catch (error) {
      assert.ok(isClusterBackupError(error), String(error));
      return `${error.code} ${error.message}`;
    }
    return assert.fail('it was taken');
  };

  before(async () => {
    const folder = await temporaryFolder('docker-home');
    ({ path: home, remove } = folder);
    certificates = await makeEngineCertificates(home, ['DNS:localhost'], noLog);
    await putContext('prod', 'tcp://prod:2376');
    await putContext('far', 'ssh://ops@far');
  });
  after(() => remove());

  it("follows Docker's own order", async () => {
    await put('.docker/config.json', '{"currentContext":"far"}');
    const env = { DOCKER_HOST: 'tcp://env:2375', DOCKER_CONTEXT: 'prod' };
    const where = async (entry: object, vars: Record<string, string>): Promise<string> =>
      (await resolve(entry, vars, ['/none.sock', home])).where;
    assert.equal(await where({ host: 'unix:///own.sock' }, env), 'unix:///own.sock');
    assert.equal(await where({ context: 'far' }, env), 'ssh://ops@far');
    assert.equal(await where({}, env), 'tcp://env:2375');
    assert.equal(await where({ context: 'default' }, env), 'tcp://env:2375');
    assert.equal(await where({}, { DOCKER_CONTEXT: 'prod' }), 'tcp://prod:2376');
    assert.equal(await where({}, {}), 'ssh://ops@far');
    assert.equal(await where({}, { DOCKER_CONTEXT: 'default' }), `unix://${home}`);
    await put('.docker/config.json', '{}');
    assert.equal(await where({}, {}), `unix://${home}`);
    assert.match(await refusal({}), /^docker.noSocket .*\/none\.sock/);
  });

  it('never mixes certificates of one source with the address of another', async () => {
    const env = {
      DOCKER_HOST: 'tcp://env:2376',
      DOCKER_TLS_VERIFY: '1',
      DOCKER_CERT_PATH: certificates.folder,
    };
    const { tls } = await resolve({}, env);
    assert.ok(tls?.cert && tls.key && tls.ca && tls.rejectUnauthorized);
    const own = await resolve({ host: 'tcp://own:2376' }, env);
    assert.deepEqual(own.tls, { rejectUnauthorized: true });
    const context = await resolve({ context: 'prod' }, env);
    assert.deepEqual(context.tls, { rejectUnauthorized: true });
    const { certFile, keyFile, caFile } = certificates;
    assert.match(await refusal({ caFile }, env), /^docker.badConnection .*no `host`/);
    assert.match(
      await refusal({ clientCert: certFile, clientKey: keyFile, context: 'prod' }, env),
      /no `host`/,
    );
    assert.match(await refusal({ insecureSkipVerify: true }, env), /^docker.badConnection/);
    const asked = await resolve({}, { ...env, DOCKER_HOST: 'tcp://env:2375' });
    assert.equal(asked.where, 'tcp://env:2375');
    assert.ok(asked.tls, 'DOCKER_TLS_VERIFY asks for TLS on any port');
  });

  it('uses the certificates of a context, and refuses a missing or empty context', async () => {
    await putContext('tls', 'tcp://tls:2376');
    const file = (name: string): string => `.docker/contexts/tls/${idOf('tls')}/docker/${name}`;
    await put(file('ca.pem'), 'no certificate');
    assert.match(
      await refusal({ context: 'tls' }),
      /^docker.badConnection .*contains no certificate/,
    );
    assert.match(await refusal({ context: 'nope' }), /^docker.badContext .*"nope" does not exist/);
    await put(`.docker/contexts/meta/${idOf('empty')}/meta.json`, '{"Name":"empty"}');
    assert.match(await refusal({ context: 'empty' }), /^docker.badContext .*has no engine address/);
    assert.match(await refusal({ context: '../../etc' }), /^docker.badContext/);
    await put('.docker/config.json', '{broken');
    assert.match(await refusal({}), /^docker.badContext .*config\.json/);
    await put('.docker/config.json', '{}');
  });

  it('reads a client bundle', async () => {
    await put('tls/env.sh', 'export DOCKER_CERT_PATH=$(pwd)\nexport DOCKER_HOST=tcp://ucp:443\n');
    const target = await resolve(
      { clientBundle: certificates.folder },
      { DOCKER_HOST: 'tcp://x:1' },
    );
    assert.equal(target.where, 'tcp://ucp:443');
    assert.ok(target.tls?.cert?.includes('CERTIFICATE') && target.tls.rejectUnauthorized);
    assert.match(await refusal({ clientBundle: join(home, 'none') }), /^docker.badBundle/);
  });

  it('refuses contradictory settings', async () => {
    assert.match(await refusal({ host: '/s', context: 'prod' }), /host and context/);
    assert.match(await refusal({ host: 'tcp://a', clientKey: '/k' }), /only one of/);
    assert.match(await refusal({ host: '/s', caFile: certificates.caFile }), /does not use TLS/);
    assert.match(
      await refusal({ host: 'tcp://a', caFile: join(home, 'none') }),
      /can't be read \(ENOENT\)/,
    );
  });

  it('prefers a socket that responds, and knows those of rootless engines and Docker Desktop', async () => {
    if (process.platform === 'win32') return;
    await put('left.sock', '');
    const left = join(home, 'left.sock');
    const rootless = join(home, 'live.sock');
    const where = async () => (await resolve({}, {}, ['/none.sock', left, rootless])).where;
    assert.equal(await where(), `unix://${left}`);
    const engine = createServer().listen(rootless);
    await once(engine, 'listening');
    assert.equal(await where(), `unix://${rootless}`);
    engine.close();
    assert.deepEqual(defaultSockets({ HOME: '/h', XDG_RUNTIME_DIR: '/run/user/1' }), [
      '/var/run/docker.sock',
      '/run/user/1/docker.sock',
      '/h/.docker/run/docker.sock',
      '/h/.docker/desktop/docker.sock',
    ]);
  });
});
