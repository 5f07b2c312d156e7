import type { IncomingHttpHeaders } from 'node:http';
import { type BackupService, ServiceRefusal } from './backupService';
import type { DcosSettings, MarathonGroup } from './contract';
import type { Iam, Permission } from './iam';
import { renderGroups } from './marathon';
import { json, page } from './pages';

export interface Reply {
  status: number;
  headers: Record<string, string>;
  body: string;
}

/** The services behind Admin Router. */
export interface Backends {
  settings: DcosSettings;
  version: string;
  variant: 'enterprise' | 'open';
  iam: Iam;
  service: BackupService;
  groups(): MarathonGroup;
  /** PEM. */
  ca: string | undefined;
}

const BACKUP = '/system/v1/backup/v1';
const MARATHON = '/service/marathon';
const GATEWAY_STATUSES = [502, 503, 504];

/** Mocks Admin Router: checks permissions, and responds with HTML pages if a request is denied or a service is down. */
export function createAdminRouter(backends: Backends) {
  const { settings, variant, iam, service } = backends;
  let away = { requests: 0, until: 0, output: 0 };

  /** Returns a page with status 502, 503 or 504 in turn, while Marathon restarts. */
  const gatewayError = (): Reply | undefined => {
    if (away.requests <= 0 && Date.now() >= away.until) return undefined;
    away.requests--;
    return page(GATEWAY_STATUSES[away.output++ % GATEWAY_STATUSES.length] ?? 502);
  };

  /** Returns the refusal, or undefined if the request is allowed. */
  const checkPermission = async (
    headers: IncomingHttpHeaders,
    permission: Permission,
  ): Promise<Reply | undefined> => {
    const scheme = { 'www-authenticate': variant === 'enterprise' ? 'acsjwt' : 'oauthjwt' };
    const user = await iam.authenticate(headers);
    if (user === undefined) return page(401, scheme);
    return iam.may(user, permission) ? undefined : page(403, scheme);
  };

  const backups = async (
    method: string,
    url: URL,
    headers: IncomingHttpHeaders,
    body: string,
  ): Promise<Reply> => {
    if (variant === 'open') return page(404);
    const refusal = await checkPermission(headers, 'dcos:adminrouter:ops:system-backup');
    if (refusal !== undefined) return refusal;
    if (settings.away.service) {
      const gone = gatewayError();
      if (gone !== undefined) return gone;
    }
    if (method !== 'GET') {
      // Like a strict server, requires a body's length and content type.
      if (headers['content-length'] === undefined) return page(411);
      if (!/^application\/json\b/.test(headers['content-type'] ?? '')) {
        return json(400, { errors: ['the content type must be application/json'] });
      }
    }
    try {
      const inside = new URL(url.href.replace(BACKUP, ''));
      const value = service.answer(method, inside, body);
      return value === undefined ? { status: 200, headers: {}, body: '' } : json(200, value);
    } catch (error) {
      if (!(error instanceof ServiceRefusal)) throw error;
      return json(error.status, { errors: [error.message] });
    }
  };

  const marathon = async (
    method: string,
    url: URL,
    headers: IncomingHttpHeaders,
  ): Promise<Reply> => {
    const refusal = await checkPermission(headers, 'dcos:adminrouter:service:marathon');
    if (refusal !== undefined) return refusal;
    const gone = gatewayError();
    if (gone !== undefined) return gone;
    switch (`${method} ${url.pathname.slice(MARATHON.length)}`) {
      case 'GET /v2/groups':
        return json(
          200,
          renderGroups(backends.groups(), url.searchParams.getAll('embed'), settings.embedsAll),
        );
      case 'GET /v2/info':
        return json(200, {
          name: 'marathon',
          version: '1.10.17',
          elected: true,
          leader: '10.0.0.1:8080',
          frameworkId: settings.frameworkId,
        });
      case 'GET /v2/deployments':
        return json(200, settings.deployments);
      case 'GET /v2/leader':
        return json(200, { leader: '10.0.0.1:8080' });
      default:
        return json(404, { message: 'not found' });
    }
  };

  const logIn = async (body: string): Promise<Reply> => {
    const token = await iam.logIn(body, settings.tokenSeconds);
    if (token !== undefined) return json(200, { token });
    return json(401, {
      title: 'Unauthorized',
      description: 'The credentials are not known.',
      code: 'ERR_INVALID_CREDENTIALS',
    });
  };

  const answer = async (
    method: string,
    url: URL,
    headers: IncomingHttpHeaders,
    body: string,
  ): Promise<Reply> => {
    const { pathname } = url;
    if (pathname.startsWith(`${BACKUP}/`)) return backups(method, url, headers, body);
    if (pathname.startsWith(`${MARATHON}/`)) return marathon(method, url, headers);
    switch (`${method} ${pathname}`) {
      case 'GET /dcos-metadata/dcos-version.json':
        return json(200, {
          version: backends.version,
          'dcos-image-commit': '8f5a2d1f3b6d2b7d4c9e1a0f5e6d7c8b9a0f1e2d',
          'bootstrap-id': 'b1a7c3e5d9f0a2b4c6d8e0f1a3b5c7d9e1f2a4b6',
          'dcos-variant': variant,
        });
      case 'GET /acs/api/v1/auth/providers':
        return json(200, providers(variant));
      case 'POST /acs/api/v1/auth/login':
        return logIn(body);
      case 'GET /ca/dcos-ca.crt':
        return backends.ca === undefined
          ? page(404)
          : {
              status: 200,
              headers: { 'content-type': 'application/x-x509-ca-cert' },
              body: backends.ca,
            };
      default:
        return page(404);
    }
  };

  return {
    answer,
    restarts(): void {
      const { requests, milliseconds } = settings.away;
      away = { requests, until: Date.now() + milliseconds, output: 0 };
    },
  };
}

function providers(variant: 'enterprise' | 'open'): unknown {
  const flow = (type: string, method: string, description: string) => ({
    'authentication-type': type,
    'client-method': method,
    config: { start_flow_url: '/acs/api/v1/auth/login' },
    description,
  });
  if (variant === 'open') {
    return {
      'dcos-oidc-auth0': flow(
        'oidc-implicit-flow',
        'browser-prompt-oidcidtoken-get-authtoken',
        'Auth0',
      ),
    };
  }
  return {
    'dcos-users': flow(
      'dcos-uid-password',
      'dcos-usercredential-post-receive-authtoken',
      'Default DC/OS login provider',
    ),
    'dcos-services': flow(
      'dcos-uid-servicekey',
      'dcos-servicecredential-post-receive-authtoken',
      'Default DC/OS service login provider',
    ),
  };
}
