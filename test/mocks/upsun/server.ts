import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { Activities } from './activities';
import type { AnswerFault, UpsunRequest, UpsunMock, UpsunMockOptions } from './contract';
import { listen } from './listen';
import { Logs } from './logs';
import { platformTimestamp } from './factories';
import { orNotFound, Platform } from './platform';
import { Refusal } from './refusal';
import { Replies } from './replies';
import { createRoutes, type Reply } from './routes';
import { sampleAccount } from './sample';
import { AccessTokens } from './tokens';
import { type ReceivedRequest, sharedValidators } from './openapi/validation';

const TOKEN_LINE = 'POST /oauth2/token';
const CERTIFICATE_LINE = 'POST /ssh';

/** Starts a mock of Upsun's REST API and of its token service, each on a port of 127.0.0.1. */
export async function startUpsunMock(options: UpsunMockOptions = {}): Promise<UpsunMock> {
  const { step = 10, tokenSeconds = 900, links = 'region', tls } = options;
  const apiToken = `mock-${randomUUID()}`;
  const user = makeUser();
  const { organizations, projects } =
    options.empty === true ? { organizations: [], projects: [] } : sampleAccount(user.id);
  const validators = await sharedValidators();
  const tokens = new AccessTokens(apiToken, tokenSeconds);
  const logs = new Logs(options.logMissing ?? 1, options.logUnsealed ?? 1);
  const activities = new Activities(step, options.backend);
  const requests: UpsunRequest[] = [];
  const violations: string[] = [];
  const open = new Set<ServerResponse>();
  let fault: { fault: AnswerFault; line: RegExp; left: number } | undefined;

  const api = await listen(tls, (request, response) => void serve(request, response, 'api'));
  const auth = await listen(tls, (request, response) => void serve(request, response, 'auth'));
  const [region, gateway] = {
    region: ['https://eu-2.platform.sh.invalid/api', 'https://api.upsun.com.invalid'],
    own: [api.address, api.address],
    relative: ['', ''],
  }[links] as [string, string];
  const platform = new Platform(projects, activities, 'Anna', options.manualLimit ?? Infinity);
  const replies = new Replies(platform, region, gateway);
  const answers = createRoutes({ options, platform, replies, organizations, user });

  function faultFor(line: string): AnswerFault | undefined {
    if (fault === undefined || fault.left <= 0 || !fault.line.test(line)) return undefined;
    fault.left--;
    return fault.fault;
  }

  function recordViolations(
    what: string,
    problems: (one: (typeof validators)[number]) => string[],
  ): string[] {
    const messages = validators.flatMap((one) =>
      problems(one).map((problem) => `${what}: ${problem.trim()} (by ${one.name} description)`),
    );
    violations.push(...messages);
    return messages;
  }

  async function serve(
    request: IncomingMessage,
    response: ServerResponse,
    service: 'api' | 'auth',
  ): Promise<void> {
    open.add(response);
    response.on('close', () => open.delete(response));
    try {
      const { method = 'GET', url = '/', headers } = request;
      const chunks: Buffer[] = [];
      for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
      const body = Buffer.concat(chunks).toString();
      // Regions serve their API under /api. The gateway accepts both forms.
      const path = url.replace(/^\/api(?=\/)/, '');
      const line = `${method} ${path}`;
      requests.push({ line, headers, body });
      const received: ReceivedRequest = { method, path, headers, body };
      const problems = recordViolations(line, (one) => one.request(received));
      await answer(received, response, service, problems, faultFor(line));
    } catch (error) {
      violations.push(`the mock itself failed: ${String(error)}`);
      response.destroy();
    }
  }

  async function answer(
    received: ReceivedRequest,
    response: ServerResponse,
    service: 'api' | 'auth',
    problems: readonly string[],
    activeFault: AnswerFault | undefined,
  ): Promise<void> {
    if (activeFault?.kind === 'cut' && activeFault.when === 'before')
      return void response.destroy();
    if (activeFault?.kind === 'slow') await delay(activeFault.milliseconds);
    if (activeFault?.kind === 'tokenRunsOut') tokens.revoke();
    if (activeFault !== undefined && sendFaultResponse(activeFault, response)) return;
    let reply: Reply;
    try {
      const streamed = await replyTo(received, response, service, problems);
      if (streamed === undefined) return;
      reply = streamed;
    } catch (error) {
      if (response.headersSent) return void response.destroy();
      reply = refusal(error);
    }
    const line = `${received.method} ${received.path}`;
    recordViolations(`the reply to ${line}`, (one) =>
      one.reply(received, reply.status, reply.value),
    );
    const text = JSON.stringify(reply.value);
    response.writeHead(reply.status, {
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(text),
    });
    if (activeFault?.kind !== 'cut') return void response.end(text);
    response.write(text.slice(0, text.length / 2), () => response.destroy());
  }

  async function replyTo(
    received: ReceivedRequest,
    response: ServerResponse,
    service: 'api' | 'auth',
    problems: readonly string[],
  ): Promise<Reply | undefined> {
    const { method, path, headers, body } = received;
    const [bare = '', search = ''] = path.split('?');
    const isToken = `${method} ${bare}` === TOKEN_LINE;
    const isCertificate = `${method} ${bare}` === CERTIFICATE_LINE;
    if ((isToken || isCertificate) !== (service === 'auth')) throw new Refusal(404, 'Not Found');
    if (isToken) {
      const value = tokens.exchange(headers['authorization'] as string, new URLSearchParams(body));
      return { status: 200, value };
    }
    tokens.check(headers['authorization'] as string | undefined);
    const operation = validators[0]?.operation(received);
    if (operation?.operationId === undefined) throw new Refusal(404, 'Not Found');
    const params = pathParameters(operation.path, bare);
    const query = new URLSearchParams(search);
    if (operation.operationId === 'read-log') {
      const state = platform.project(params['projectId'] ?? '');
      const activity = orNotFound(state.activities.find(({ id }) => id === params['activityId']));
      const items = state.logs.get(activity.id) ?? [];
      await logs.send(activity, items, query, response, (sent) => {
        recordViolations(`a line of the log of ${activity.id}`, (one) =>
          one.reply(received, 200, sent),
        );
      });
      return undefined;
    }
    if (problems.length > 0) throw new Refusal(400, problems.join('; '));
    const content: unknown = body === '' ? undefined : JSON.parse(body);
    if (isCertificate) {
      const certificate = await orNotFound(options.backend).certify(
        (content as { key: string }).key,
      );
      return { status: 200, value: { certificate } };
    }
    return orNotFound(answers[operation.operationId])({ params, query, search, body: content });
  }

  const stateOf = (id = projects[0]?.project.id ?? '') => platform.project(id);
  const required = <T>(what: string, value: T | undefined): T => {
    if (value === undefined) throw new Error(`The mock has no ${what}`);
    return value;
  };

  return {
    apiAddress: api.address,
    authAddress: auth.address,
    apiToken,
    user,
    organizations,
    projects,
    project: stateOf,
    environment: (id, project) =>
      required(
        id,
        stateOf(project).environments.find((one) => one.id === id),
      ),
    backup: (id, project) =>
      required(
        id,
        stateOf(project).backups.find((one) => one.id === id),
      ),
    activity: (id, project) =>
      required(
        id,
        stateOf(project).activities.find((one) => one.id === id),
      ),
    faults: {
      answers: (next, { line = /^/, times = Infinity } = {}) => {
        fault = next === undefined ? undefined : { fault: next, line, left: times };
      },
      activities: (next, rule) => activities.injectFault(next, rule),
      logs: (next) => void (logs.fault = next),
      clear: () => {
        fault = undefined;
        activities.injectFault(undefined);
        logs.fault = undefined;
      },
    },
    requests,
    violations,
    hold: (held) => activities.hold(held),
    idle: () => activities.idle(),
    stop: async () => {
      for (const response of open) response.destroy();
      await activities.stop();
      await Promise.all([api.close(), auth.close()]);
    },
  };
}

function sendFaultResponse(fault: AnswerFault, response: ServerResponse): boolean {
  if (fault.kind === 'answer') {
    response.writeHead(fault.status, fault.headers).end(fault.body ?? '');
  } else if (fault.kind === 'html') {
    response.writeHead(fault.status, { 'content-type': 'text/html' });
    response.end('<!DOCTYPE html><html><body><h1>Bad gateway</h1></body></html>');
  } else if (fault.kind === 'limited') {
    response.writeHead(429, { 'retry-after': String(fault.seconds) });
    response.end(JSON.stringify({ status: 'Too Many Requests', code: 429, message: 'Slow down.' }));
  } else {
    return false;
  }
  return true;
}

function refusal(error: unknown): Reply {
  const { status, message, body } =
    error instanceof Refusal ? error : new Refusal(500, String(error));
  return { status, value: body ?? { status: 'Error', code: status, message, detail: {} } };
}

/** Returns the decoded values of a path template's parameters. */
function pathParameters(template: string, path: string): Record<string, string> {
  const given = path.split('/');
  const pairs = template.split('/').flatMap((part, index) => {
    const [, name] = /^\{(.+)\}$/.exec(part) ?? [];
    return name === undefined ? [] : [[name, decodeURIComponent(given[index] ?? '')] as const];
  });
  return Object.fromEntries(pairs);
}

function makeUser() {
  const at = platformTimestamp(Date.UTC(2023, 5, 1));
  return {
    id: randomUUID(),
    deactivated: false,
    namespace: 'upsun',
    username: 'anna',
    email: 'anna@example.org',
    email_verified: true,
    first_name: 'Anna',
    last_name: 'Berger',
    picture: 'https://example.org/anna.png',
    company: 'Acme',
    website: 'https://example.org',
    country: 'AT',
    created_at: at,
    updated_at: at,
  };
}
