import type { SetupQuestion } from '../../../core/ports';

// The questions of *Add Cluster* that cluster types with an HTTP API share.

type TextQuestion = Extract<SetupQuestion, { kind: 'text' }>;
type Choice = Extract<SetupQuestion, { kind: 'choice' }>['options'][number];

/** Asks for an http:// or https:// address, unless the question has its own `problem`. */
export function addressQuestion(question: Omit<TextQuestion, 'kind'>): SetupQuestion {
  const problem = (answer: string) =>
    /^https?:\/\/[^/]/.test(answer) ? undefined : 'The address must start with https://.';
  return { kind: 'text', problem, ...question };
}

function fileQuestion(field: string, title: string, what: string): SetupQuestion {
  return { kind: 'file', field, title, prompt: `Select the ${what}` };
}

const CA_FILE_QUESTION = fileQuestion('caFile', 'CA file', 'CA certificate');

/** The answers to `tlsQuestion`, in their usual order. */
export const TLS_CHOICES = {
  systemCa: { label: 'A CA that this system trusts', detail: 'No further settings' },
  ownCa: {
    label: 'Your own CA',
    detail: 'Select the file with the CA certificate (PEM)',
    ask: [CA_FILE_QUESTION],
  },
  clientCertificate: {
    label: 'Your own CA, and the server requires a client certificate',
    detail: 'Select the CA certificate, the client certificate and its key (PEM)',
    ask: [
      CA_FILE_QUESTION,
      fileQuestion('clientCert', 'Client certificate', 'client certificate'),
      fileQuestion('clientKey', 'Client key', 'client key'),
    ],
  },
  unverified: {
    label: 'Do not verify',
    detail: 'For tests only: anyone in between can read the token and the backups',
    set: { insecureSkipVerify: true },
  },
} as const satisfies Record<string, Choice>;

/** Asks how the server is verified, if the field `address` starts with https. */
export function tlsQuestion(
  options: readonly Choice[] = Object.values(TLS_CHOICES),
): SetupQuestion {
  return {
    kind: 'choice',
    title: 'TLS',
    prompt: 'Who signed the server’s certificate?',
    when: (entry) => String(entry.address).startsWith('https:'),
    options,
  };
}

/** Returns the ways to give the field `token`: entering it, or one of the variables of the vendor's tool. */
export function tokenChoices(title: string, ...variables: string[]): Choice[] {
  return [
    {
      label: 'Enter a token',
      detail: 'Stored as a secret, outside of the configuration',
      ask: [secretQuestion('token', title, 'token')],
    },
    ...variables.map((env) => ({
      label: `From the environment variable ${env}`,
      set: { token: { env } },
    })),
  ];
}

/** Asks for a user and a password. */
export function loginQuestions(
  userField: string,
  passwordField: string,
  userPrompt: string,
): SetupQuestion[] {
  return [
    { kind: 'text', field: userField, title: 'User', prompt: userPrompt },
    secretQuestion(passwordField, 'Password', 'password'),
  ];
}

export function secretQuestion(field: string, title: string, what: string): SetupQuestion {
  const prompt = `The ${what} is stored as a secret; the configuration file contains only its name.`;
  return { kind: 'secret', field, title, prompt };
}
