import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { spawn } from 'cross-spawn';
import * as z from 'zod';
import { previousValuesVariable, secretVariable } from '../../../core/config/secrets';
import { throwIfCancelled } from '../../../core/errors';
import { defined } from '../../../core/util/defined';
import { maskText } from '../../../core/masking/mask';
import { MASK, redact } from '../../../core/util/redact';
import { untilCancelled } from '../../../core/util/untilCancelled';
import { parseJson } from '../../../core/util/parseJson';
import { timeoutText } from '../../shared/http/httpErrors';
import { readResponseText } from '../../shared/http/readResponseText';
import type { Environment, HttpSettings } from '../../shared/http/settings';
import { kubeconfigErrors } from './errors';
import { type ClusterSettings, optionalText, type PluginSettings } from './kubeconfigFile';

// The protocol follows k8s.io/client-go, plugin/pkg/client/auth/exec/exec.go.

const GROUP = 'client.authentication.k8s.io';
export const MAX_PLUGIN_BYTES = 1024 ** 2;
const MAX_MESSAGE_LENGTH = 400;

export interface LoginContext {
  cluster: ClusterSettings;
  settings: HttpSettings;
  env: Environment;
  timeoutMs: number;
  signal: AbortSignal;
}

const statusSchema = z
  .object({
    token: optionalText,
    clientCertificateData: optionalText,
    clientKeyData: optionalText,
    expirationTimestamp: z.iso.datetime({ offset: true }).nullish(),
  })
  .refine(({ token, clientCertificateData: cert, clientKeyData: key }) =>
    cert === undefined ? token !== undefined && key === undefined : key !== undefined,
  );
const outputSchema = z.object({ apiVersion: z.string(), status: statusSchema });

type Failure = (reason: string, next?: string) => Error;

/**
 * Runs a credential plugin without input. Its output is never part of an error.
 *
 * @throws `kubeconfig.pluginFailed`, `kubeconfig.unsupportedLogin`, `kubeconfig.invalid`, `core.cancelled`
 */
export async function runPlugin(
  plugin: PluginSettings,
  context: LoginContext,
): Promise<z.infer<typeof statusSchema>> {
  const { command = '', apiVersion = '' } = plugin;
  const subject = `The credential plugin "${command}" for ${context.settings.where}`;
  if (command === '' || ![`${GROUP}/v1`, `${GROUP}/v1beta1`].includes(apiVersion)) {
    throw kubeconfigErrors.invalid({
      message: `${subject} needs a \`command\`, and the \`apiVersion\` ${GROUP}/v1 or v1beta1.`,
    });
  }
  if (plugin.interactiveMode === 'Always')
    throw kubeconfigErrors.unsupportedLogin({ message: `${subject} needs input from a terminal.` });

  const failure: Failure = (reason, next) =>
    kubeconfigErrors.pluginFailed({ message: `${subject} ${reason}.`, ...defined({ next }) });
  const text = await readOutput(plugin, context, failure);
  const output = parseJson(text, outputSchema);
  if (output === undefined)
    throw failure(
      'did not print an ExecCredential with a token, or with a certificate and its key',
    );
  if (output.apiVersion !== apiVersion) throw failure(`uses another apiVersion than ${apiVersion}`);
  return output.status;
}

async function readOutput(
  plugin: PluginSettings,
  context: LoginContext,
  failure: Failure,
): Promise<string> {
  const { signal, timeoutMs } = context;
  throwIfCancelled(signal);
  const env = environmentFor(plugin, context);
  const child = spawn(plugin.command ?? '', plugin.args ?? [], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
    windowsHide: true,
  });
  let messages = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (messages.length < MAX_PLUGIN_BYTES) messages += text;
  });
  const withMessages = (reason: string) => {
    const text = oneLine(maskSecrets(messages, plugin, env)).slice(-MAX_MESSAGE_LENGTH);
    return failure(text === '' ? reason : `${reason}: ${text}`);
  };
  const tooSlow = () => withMessages(`did not finish within ${timeoutText(timeoutMs)}`);
  const tooLarge = () => failure(`printed more than ${MAX_PLUGIN_BYTES / 1024 ** 2} MiB`);
  const timer = setTimeout(() => child.emit('error', tooSlow()), timeoutMs);
  // A browser or an agent that the plugin has started may keep this pipe open.
  child.once('exit', (code) => code === 0 && child.stderr.destroy());
  try {
    const limits = { size: MAX_PLUGIN_BYTES, time: Infinity, tooLarge, tooSlow };
    const ended = Promise.all([readResponseText(child.stdout, limits), once(child, 'close')]);
    const [text] = await untilCancelled(ended, signal);
    if (child.exitCode === 0) return text;
    throw withMessages(`ended with ${child.signalCode ?? `exit code ${child.exitCode ?? '?'}`}`);
  } catch (error) {
    // Node's error is not kept as the cause, because it contains the arguments.
    const { code = 'unknown', syscall } = error as NodeJS.ErrnoException;
    if (syscall?.startsWith('spawn') !== true) throw error;
    const hint = oneLine(plugin.installHint ?? '').slice(0, MAX_MESSAGE_LENGTH);
    throw failure(
      `could not be started (${code})`,
      `Install the program, or write its full path into \`command\` in the kubeconfig.${hint && ` ${hint}.`}`,
    );
  } finally {
    clearTimeout(timer);
    child.on('error', () => undefined).kill('SIGKILL');
    child.stdout.destroy();
    child.stderr.destroy();
  }
}

/** Leaves out the stored secrets of all clusters, and the variables with this cluster's passphrases. */
export function withoutSecrets(env: Environment, secrets: readonly string[]): Environment {
  const variables = Object.entries(env);
  const own = variables.flatMap(([name, value]) =>
    secrets.some((secret) => secret.trim() === value?.trim())
      ? [name, previousValuesVariable(name)]
      : [],
  );
  return Object.fromEntries(
    variables.filter(([name]) => !own.includes(name) && !name.startsWith(secretVariable(''))),
  );
}

function environmentFor(plugin: PluginSettings, context: LoginContext): Environment {
  const spec = {
    interactive: false,
    ...(plugin.provideClusterInfo === true && { cluster: clusterInfo(context) }),
  };
  return {
    ...context.env,
    ...Object.fromEntries((plugin.env ?? []).map(({ name, value = '' }) => [name, value])),
    KUBERNETES_EXEC_INFO: JSON.stringify({
      kind: 'ExecCredential',
      apiVersion: plugin.apiVersion,
      spec,
    }),
  };
}

function clusterInfo({ cluster, settings }: LoginContext): object {
  const ca = settings.tls?.ca?.[0];
  return {
    server: cluster.server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'] ?? undefined,
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    'proxy-url': cluster['proxy-url'],
    'disable-compression': cluster['disable-compression'] ?? undefined,
    config: cluster.extensions?.find(({ name }) => name === `${GROUP}/exec`)?.extension ?? null,
  };
}

/** Masks the values of variables and options that are named like secrets, and all words that are as long as tokens. */
function maskSecrets(text: string, { args }: PluginSettings, env: Environment): string {
  const options = (args ?? []).flatMap((argument, index, all) => {
    const [, name, value = all[index + 1]] = /^(-[^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
    return name === undefined ? [] : [[name, value] as const];
  });
  const secrets = [...Object.entries(env), ...options].flatMap(([name, value = '']) =>
    /secret|token|pass|key|credential/i.test(name) ? value : [],
  );
  return maskText(redact(text, secrets).replace(/[\w+/=-]{32,}[\w+/=.-]*/g, MASK));
}

function oneLine(text: string): string {
  return stripVTControlCharacters(text).replace(/\s+/g, ' ').trim().replace(/\.$/, '');
}
