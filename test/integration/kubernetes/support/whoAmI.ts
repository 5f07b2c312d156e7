import {
  type KubernetesClient,
  openClient,
} from '../../../../src/systems/kubernetes/connection/client';

export const REVIEW = {
  method: 'POST',
  path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
  body: JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }),
  signal: new AbortController().signal,
} as const;

export function userIn(review: string): { username: string } {
  return (JSON.parse(review) as { status: { userInfo: { username: string } } }).status.userInfo;
}

export async function withClient<T>(
  connection: object,
  env: NodeJS.ProcessEnv,
  work: (client: KubernetesClient) => Promise<T>,
): Promise<T> {
  const secrets = { 'encryption.passphrase': 'the passphrase' };
  const client = await openClient({ name: 'prod', system: 'kubernetes', connection, secrets }, env);
  return work(client).finally(() => client.close());
}

// As a program, for a test that needs mounts of its own.
if (require.main === module) {
  void withClient({}, process.env, async (client) => {
    const user = userIn((await client.send(REVIEW)).text);
    process.stdout.write(JSON.stringify({ user, namespace: client.namespace }));
  });
}
