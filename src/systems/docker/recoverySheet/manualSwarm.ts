import type { ManualRestore, ManualStep, ManualNeed } from '../../../core/ports';
import { markdownCode, shellWord } from '../../../text/escape';
import { engineEntries } from '../engine/connectionFields';
import { assertLoaded, loadStep, OTHER_NODES_NOTE } from './manualDatabases';
import { FILE_FUNCTIONS, FOLDER_COMMANDS, joinPieces, TOOLS_NEED } from './manualFolders';
import { DUMPS_STEP, onlyWithData, SNAPSHOTS_STEP } from './manualData';
import { block, stop } from '../../../core/recovery/fetchCommands';

/** Returns the steps that restore as much of an archive as possible with the docker command alone. */
export function swarmManualRestoreSteps({
  plain,
  connection,
  env,
  backup,
  hasRepositories,
}: ManualRestore): ManualStep[] {
  const docker = dockerCommand(connection, env);
  const hasFolders = backup?.folders?.some(({ undecided }) => undecided === undefined);
  const local = localDockerCommand(connection);
  const load = (command: string, node: string) => loadStep(command, node, OTHER_NODES_NOTE);
  const onManager = hasRepositories
    ? `[ "$filled" = "$(${docker} info --format '{{.ID}}')" ] || ${stop('The volumes of this manager were not filled. Run all steps on its machine.')}\n`
    : '';
  return [
    {
      title: 'Unpack it',
      commands: `mkdir -p parts/volumes\ntar -xf ${plain} -C parts`,
      needs: [
        'docker, tar, gzip, and the images of the services or a login to their registry.',
        ...engineNeeds(connection),
      ],
    },
    ...(hasRepositories ? [...stepsOnEachNode(local), load(local, '$machine')] : []),
    {
      title: 'Make the engine a manager, if it is in no swarm',
      commands: `${docker} info --format '{{.Swarm.LocalNodeState}}' | grep -qx active || ${docker} swarm init`,
      note: 'If Docker asks for an address, add `--advertise-addr ADDRESS`.',
    },
    {
      title: 'Create the configs and the secrets',
      commands: `for file in parts/definitions/configs/*.json; do
  name=$(basename "$file" .json)
  [ -f "$file" ] && ! ${docker} config inspect "$name" >/dev/null 2>&1 || continue
  sed -n 's/^ *"Data": "\\(.*\\)".*/\\1/p' "$file" | base64 --decode | ${docker} config create "$name" -
done
for file in parts/definitions/secrets/*.json; do
  name=$(basename "$file" .json)
  [ -f "$file" ] && ! ${docker} secret inspect "$name" >/dev/null 2>&1 || continue
  if [ -f "parts/secrets/$name" ]; then ${docker} secret create "$name" "parts/secrets/$name"
  else echo "Its value is not in the backup: $name"; fi
done`,
      note: `Create each secret whose value is not in the backup: \`${docker} secret create NAME FILE\`.`,
    },
    {
      title: 'Create the networks that belong to no stack',
      commands: `for file in parts/definitions/networks/*.json; do
  name=$(basename "$file" .json)
  [ -f "$file" ] && ! grep -q com.docker.stack.namespace "$file" || continue
  ${docker} network inspect "$name" >/dev/null 2>&1 || ${docker} network create --driver overlay --attachable "$name"
done`,
      note: 'They get default settings. The settings that they had are in `parts/definitions/networks`.',
    },
    ...(hasRepositories
      ? []
      : [
          volumesStep(docker),
          ...(hasFolders ? [FOLDERS_STEP] : []),
          load(docker, '${node:-$machine}'),
        ]),
    {
      title: 'Start the stacks',
      commands: onlyWithData(
        hasRepositories,
        `${onManager}${assertLoaded()}
for file in parts/stacks/*.compose.yaml; do
  [ -f "$file" ] || continue
  ${docker} stack deploy --compose-file "$file" "$(basename "$file" .compose.yaml)"
done`,
      ),
      note: 'Containers of no service, and services of no such stack, are not started: their settings are in `parts/definitions`. Dumps of databases are in `parts/dumps`: `cat parts/dumps/SERVICE/NAME/data.* | gzip -dc > dump.sql`. If their names do not end with `.gz`, leave out `| gzip -dc`.',
    },
    ...(hasRepositories ? [DUMPS_STEP] : []),
  ];
}

function volumesStep(docker: string): ManualStep {
  return {
    title: 'Fill the volumes of this node',
    commands: `node=$(${docker} info --format '{{.Name}}')
[ -d "parts/volumes/$node" ] || node=$(ls parts/volumes | head -n 1)
image=$(tar --create --files-from /dev/null | ${docker} import -)
for folder in "parts/volumes/$node"/*/; do
  [ -d "$folder" ] || continue
  volume=$(basename "$folder")
  ${docker} volume create "$volume"
  container=$(${docker} create --volume "$volume:/v" "$image" true)
  ${joinPieces('"$folder"tar')} | ${docker} cp --archive - "$container:/v"
  ${docker} rm "$container"
done`,
    note: 'Do the same for each other node that `ls parts/volumes` shows, with the address of its engine and `node=NAME`. Volumes with a name of 64 digits are used by no service afterwards.',
  };
}

/** restic writes to the volumes' folders, because a tar from restic would lose hard links and ACLs. */
function stepsOnEachNode(docker: string): ManualStep[] {
  return [
    {
      title: 'Choose the data of this node',
      commands: `machine=$(${docker} info --format '{{.Name}}')\n${FILE_FUNCTIONS}`,
      needs: ['jq, if the cluster has mounted folders.'],
      note: 'If this node had another name, run `machine=NAME`. The next steps keep all existing data, and name it. To restore such data, move it away and repeat the step.',
    },
    SNAPSHOTS_STEP,
    {
      title: 'Fill the volumes and mounted folders of this node',
      commands: block([
        `[[ -f parts/definitions/nodes/$machine.json || -d parts/volumes/$machine || -d parts/folders/$machine ]] ||
  ${stop('The backup has no node $machine. Run machine=NAME with a name from parts/definitions/nodes, and repeat the step.')}
for folder in parts/volumes/"$machine"/*; do
  name=$(${docker} volume create "\${folder##*/}")
  path=$(${docker} volume inspect --format '{{if and (eq .Driver "local") (not .Options)}}{{.Mountpoint}}{{end}}' "$name")
  if [ "$path" ]; then fill "$folder" "$path"; else echo "Not filled: $folder"; fi
done`,
        FOLDER_COMMANDS,
        `filled=$(${docker} info --format '{{.ID}}')`,
      ]),
      note: 'Run all steps up to here on the manager, and on each node that `ls parts/volumes parts/folders` shows. Then go on only on the manager. Volumes with a name of 64 digits are used by no service afterwards.',
    },
  ];
}

const FOLDERS_STEP: ManualStep = {
  title: 'Write the mounted folders, as root on each node that had some',
  commands: `machine=$(uname -n)\n${FILE_FUNCTIONS}\n${FOLDER_COMMANDS}`,
  needs: [TOOLS_NEED],
  note: 'Copy `parts` to each node that `ls parts/folders` shows. If a node has another name, use `machine=NAME`. Existing data is kept and named: to restore it, move it away and repeat the step.',
};

function engineNeeds(connection: unknown): ManualNeed[] {
  const [{ context, clientBundle, host, caFile, clientCert, clientKey }] =
    engineEntries(connection);
  const files = [clientBundle, caFile, clientCert, clientKey].flatMap((file) => file ?? []);
  return [
    ...(context === undefined ? [] : [`the context ${markdownCode(context)}`]),
    ...(host?.startsWith('ssh:') ? [`the SSH key for ${markdownCode(host)}`] : []),
    ...files.map(markdownCode),
  ].map((need) => ({ subject: 'docker', text: `${need}.` }));
}

const DEFAULT_HOST = 'unix:///var/run/docker.sock';

/** Builds the docker command for steps that run on the engine's machine. */
export function localDockerCommand(connection: unknown): string {
  const [{ host }] = engineEntries(connection);
  return dockerCommand(host?.startsWith('unix:') ? { host } : {}, {});
}

/** Builds the docker command for a cluster's engine: `docker --host tcp://node1:2376 --tlsverify …`. */
function dockerCommand(
  connection: unknown,
  env: Readonly<Record<string, string | undefined>>,
): string {
  const [entry] = engineEntries(connection);
  if (entry.context !== undefined) return `docker --context ${shellWord(entry.context)}`;
  if (entry.clientBundle !== undefined) {
    const file = (name: string) => shellWord(`${entry.clientBundle}/${name}`);
    return `docker --host "$(. ${file('env.sh')} && echo "$DOCKER_HOST")" --tlsverify --tlscacert ${file('ca.pem')} --tlscert ${file('cert.pem')} --tlskey ${file('key.pem')}`;
  }
  const host = entry.host ?? (env['DOCKER_HOST'] || DEFAULT_HOST);
  const files: [string, string | undefined][] = [
    ['tlscacert', entry.caFile],
    ['tlscert', entry.clientCert],
    ['tlskey', entry.clientKey],
  ];
  const tls = files.flatMap(([name, file]) =>
    file === undefined ? [] : ` --${name} ${shellWord(file)}`,
  );
  const verify = tls.length > 0 ? ` --tls${entry.insecureSkipVerify === true ? '' : 'verify'}` : '';
  return `docker --host ${shellWord(host)}${verify}${tls.join('')}`;
}
