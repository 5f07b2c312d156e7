import { readFile } from 'node:fs/promises';
import {
  createServer as createPlainServer,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { makeEngineCertificates } from '../../programs/docker/certificates';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { createAdminRouter, type Reply } from './adminRouter';
import type { DcosRequest, DcosSettings, DcosMock, DcosMockOptions } from './contract';
import { BackupService } from './backupService';
import { Faults } from './faults';
import { Iam, tryParseJson, readCredentials } from './iam';
import { SAMPLE_GROUPS } from './marathon';
import { fillForTryOut, TRY_OUT } from './tryOut';

const ADMIN = { user: 'bootstrapuser', password: 'deleteme-deleteme' };
const OPERATOR = { user: 'operator', password: 'keeps-backups' };
const VIEWER = { user: 'viewer', password: 'only-looking' };
const SERVICE = 'cluster-backup';
const FIVE_DAYS = 5 * 24 * 3600;

/** Starts a stateful mock of a DC/OS master's backup features on a port of 127.0.0.1. */
export async function startDcosMock(options: DcosMockOptions = {}): Promise<DcosMock> {
  const { version = '2.1.0', variant = 'enterprise', masters = 1, tryOut = false } = options;
  const settings: DcosSettings = {
    backup: { looks: 2, milliseconds: 0 },
    restore: { looks: 2, milliseconds: 0 },
    away: { requests: 0, milliseconds: 0, service: true },
    answers: 'tested',
    restores: 'array',
    ownStatus: 'staysReady',
    tokenSeconds: FIVE_DAYS,
    master: 0,
    deployments: [],
    embedsAll: false,
    frameworkId: '6b4a1f2e-0000-4c1f-9d5c-2f8f2a3ab3c1-0001',
    ...(tryOut ? TRY_OUT : {}),
    ...pickSettings(options),
  };
  let groups = structuredClone(options.groups ?? SAMPLE_GROUPS);
  const iam = await Iam.make(SERVICE, [
    { id: ADMIN.user, password: ADMIN.password, may: 'superuser' },
    {
      id: OPERATOR.user,
      password: OPERATOR.password,
      may: ['dcos:adminrouter:ops:system-backup'],
    },
    { id: VIEWER.user, password: VIEWER.password, may: [] },
  ]);
  const faults = new Faults();
  const requests: DcosRequest[] = [];
  const folder = options.tls === true ? await temporaryFolder('dcos-mock') : undefined;
  const tls =
    folder === undefined
      ? undefined
      : await makeEngineCertificates(folder.path, ['IP:127.0.0.1', 'DNS:localhost'], noLog);
  const service: BackupService = new BackupService({
    settings,
    version,
    masters,
    groups: () => groups,
    setGroups: (next) => void (groups = next),
    restarts: () => router.restarts(),
  });
  const router = createAdminRouter({
    settings,
    version,
    variant,
    iam,
    service,
    groups: () => groups,
    ca: tls === undefined ? undefined : await readFile(tls.caFile, 'utf8'),
  });

  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = 'GET', url: path = '/', headers } = request;
    const chunks: Buffer[] = [];
    for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
    const body = Buffer.concat(chunks).toString();
    requests.push({
      method,
      path,
      auth: readCredentials(headers).auth,
      body: path.startsWith('/acs/') ? withoutSecrets(body) : body,
      headers: { ...headers, authorization: undefined, cookie: undefined },
    });
    const fault = faults.take(`${method} ${path}`);
    if (fault?.kind === 'cut' && fault.when === 'before') return void request.socket.destroy();
    if (fault?.kind === 'tokensRunOut') iam.revokeAll();
    const reply: Reply =
      faults.reply(fault) ??
      (await router.answer(method, new URL(path, 'http://x'), headers, body));
    if (fault?.kind === 'slow') await delay(fault.milliseconds);
    if (fault?.kind === 'cut' && fault.when === 'after') return void request.socket.destroy();
    const bytes = Buffer.from(reply.body);
    response.writeHead(reply.status, { ...reply.headers, 'content-length': bytes.length });
    if (fault?.kind === 'cut') {
      response.write(bytes.subarray(0, Math.floor(bytes.length / 2)), () =>
        request.socket.destroy(),
      );
      return;
    }
    response.end(bytes);
  };
  const listener = (request: IncomingMessage, response: ServerResponse) => {
    void serve(request, response).catch(() => response.destroy());
  };
  const server =
    tls === undefined
      ? createPlainServer(listener)
      : createServer(
          {
            key: await readFile(tls.server.keyFile),
            cert: await readFile(tls.server.certFile),
          },
          listener,
        );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  if (tryOut) fillForTryOut(service);

  return {
    address: `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`,
    get caFile() {
      return requireTls(tls).caFile;
    },
    get otherCaFile() {
      return requireTls(tls).otherCaFile;
    },
    admin: ADMIN,
    operator: OPERATOR,
    viewer: VIEWER,
    service: { id: SERVICE, privateKey: iam.servicePrivateKey },
    settings,
    requests,
    get backups() {
      return service.backups;
    },
    schemaViolations: service.broken,
    get groups() {
      return groups;
    },
    set groups(next) {
      groups = next;
    },
    injectFault: (fault, rule) => faults.inject(fault, rule),
    injectBackupFault: (fault) => void (service.backupFault = fault),
    injectRestoreFault: (fault) => void (service.restoreFault = fault),
    hold: (kind) => void (service.held = kind),
    addBackup: (label, more = {}, master = 0) => service.keep(label, more, master),
    clear: () => {
      service.clear();
      requests.length = 0;
    },
    token: (user, seconds = settings.tokenSeconds) => iam.token(user, seconds),
    revokeTokens: () => iam.revokeAll(),
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      await folder?.remove();
    },
  };
}

function pickSettings(options: DcosMockOptions): Partial<DcosSettings> {
  const {
    tls: _tls,
    version: _version,
    variant: _variant,
    masters: _masters,
    groups: _groups,
    tryOut: _tryOut,
    ...settings
  } = options;
  return settings;
}

function requireTls<T>(tls: T | undefined): T {
  if (tls === undefined) throw new Error('Started without tls: there is no CA.');
  return tls;
}

/** Reduces the body of a login to its user. */
function withoutSecrets(body: string): string {
  const { uid } = (tryParseJson(body) ?? {}) as { uid?: unknown };
  return JSON.stringify({ uid });
}
