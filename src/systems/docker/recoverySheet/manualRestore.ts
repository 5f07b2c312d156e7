import type { ManualRestore, ManualStep } from '../../../core/ports';
import { assertLoaded, loadStep } from './manualDatabases';
import { FILE_FUNCTIONS, FOLDER_COMMANDS, TOOLS_NEED } from './manualFolders';
import { localDockerCommand, swarmManualRestoreSteps } from './manualSwarm';
import { DUMPS_STEP, onlyWithData, SNAPSHOTS_STEP } from './manualData';

/** The newest backup shows whether the machine is in a swarm, whichever type its cluster has. */
export function manualRestoreStepsByBackup(
  restore: ManualRestore,
  byDefault = swarmManualRestoreSteps,
): ManualStep[] {
  const { Node = 0, Container = 0 } = restore.backup?.counts ?? {};
  if (Node > 0) return swarmManualRestoreSteps(restore);
  return Container > 0 ? dockerManualRestoreSteps(restore) : byDefault(restore);
}

/**
 * Returns the steps that bring Compose projects back with tar and the docker command. They run on the engine's machine,
 * because Compose needs a project's files where it runs.
 */
export function dockerManualRestoreSteps({
  plain,
  connection,
  hasRepositories,
}: ManualRestore): ManualStep[] {
  const docker = localDockerCommand(connection);
  const move = hasRepositories ? 'run the steps above on' : `copy \`${plain}\` to`;
  return [
    {
      title: 'Unpack it, as root on the machine that will run the containers',
      commands: `mkdir -p parts
tar -xf ${plain} -C parts
machine=$(jq -r '.engine.name | @uri' parts/manifest.json)
${FILE_FUNCTIONS}`,
      needs: [TOOLS_NEED, 'docker with Compose, and a login to the registries of private images.'],
      note: `If this is another machine, ${move} that machine first. The next steps keep all existing data, and name it. To restore such data, move it away and repeat the step.`,
    },
    ...(hasRepositories ? [SNAPSHOTS_STEP] : []),
    { title: 'Write the mounted folders', commands: FOLDER_COMMANDS },
    {
      title: 'Write the Compose files, configs and secrets',
      commands: `for file in parts/definitions/{configs,secrets}/"$machine"/*.json; do
  path=/$(jq -r .Spec.Name "$file")
  secret=parts/secrets/$machine%2F$(basename "$file" .json)
  if [ -e "$path" ]; then echo "Kept: $path"; continue; fi
  parents "$file" "$path"
  if [[ $file = */configs/* ]]; then jq -r .Spec.Data "$file" | base64 -d >"$path"
  elif [ -f "$secret" ]; then cp "$secret" "$path"
  else echo "Not in the backup: $path"; continue; fi
  own $(jq -r '.File | .Mode, .UID, .GID' "$file") "$path"
done`,
      note: 'Create each file that is not in the backup before you go on.',
    },
    {
      title: 'Create and fill the volumes',
      commands: `for file in parts/definitions/volumes/"$machine"/*.json; do
  name=$(jq -r .Name "$file")
  eval "set -- $(jq -r '["--driver=\\(.Driver)", (.Labels // {} | to_entries[] | "--label=\\(.key)=\\(.value)"),
    (.Options // {} | to_entries[] | "--opt=\\(.key)=\\(.value)")] | @sh' "$file")"
  ${docker} volume inspect "$name" &>/dev/null || ${docker} volume create "$@" "$name"
  path=$(${docker} volume inspect "$name" | jq -r '.[] | select(.Driver == "local") |
    if .Options.device == null then .Mountpoint else .Options | select(.o // "" | test("bind")).device end')
  if [ -d "parts/volumes/$machine/$name" ] && [ "$path" ]; then fill "parts/volumes/$machine/$name" "$path"
  else echo "Not filled: $name"; fi
done`,
      note: 'Volumes on a share or with a driver are not filled. Compose gives containers new volumes in place of those with a name of 64 digits: copy that data by hand.',
    },
    {
      title: 'Get the images that wrote the data',
      commands: `for folder in parts/images/*; do
  if [ -f "$folder/snapshot" ]; then unpack "$folder" "$folder/" && cat "$folder/dump"; else pieces "$folder"; fi | ${docker} load
done
image_id() { ${docker} image inspect --format '{{.Id}}' "$1" 2>/dev/null; }
for file in parts/definitions/containers/"$machine"/*.json; do
  name=$(jq -r .Config.Image "$file")
  image=$(jq -r .Image "$file")
  [ "$(image_id "$image")" ] || image=$(jq -r '.ImageRecord.Digests[0] // .Config.Image' "$file")
  [ "$(image_id "$image")" ] || ${docker} pull "$image" || continue
  [ "$(image_id "$name")" ] || ${docker} tag "$image" "$name"
  [ "$(image_id "$name")" = "$(image_id "$image")" ] || echo "$name is another image than $image"
done`,
      note: `If a name is another image, the next step runs that image on your data. To prevent this: \`${docker} tag IMAGE NAME\`.`,
    },
    loadStep(docker, '$machine'),
    {
      title: 'Start the projects that were running',
      commands: onlyWithData(
        hasRepositories,
        `${assertLoaded('$machine')}
for file in parts/definitions/networks/"$machine"/*.json; do
  name=$(jq -r 'select(.Driver == "bridge" and .Labels."com.docker.compose.project" == null).Name' "$file")
  [ -z "$name" ] || ${docker} network inspect "$name" &>/dev/null || ${docker} network create "$name"
done
${startProjects(docker)}`,
      ),
      note: 'If a project would not mount its data, export the variables that its Compose files use, and repeat the step. If a project needs the network of another, repeat the step. Networks outside of projects get default settings, and only bridges are created. Containers that Compose did not create are not started. The settings of both are in `parts/definitions/networks` and `parts/definitions/containers`. To get a dump of a database: `cat parts/dumps/CONTAINER/NAME/data.* | gzip -dc > dump.sql`.',
    },
    ...(hasRepositories ? [DUMPS_STEP] : []),
  ];
}

/**
 * A container names the Compose files with which it was created, so one that a later override file did not change lacks
 * that file. Variables of the shell are recorded nowhere, so the mounts are compared before anything starts.
 */
function startProjects(docker: string): string {
  return `jq -cs 'map(select(.State.Running) | {Created, mounts: [.HostConfig | (.Binds[]? | split(":")[0]), .Mounts[]?.Source // empty]}
  + (.Config.Labels // {} | with_entries(select(.key | startswith("com.docker.compose.")) | .key |= split(".")[-1]))
  | select(.oneoff == "False" and .working_dir) | .config_files |= split(",")) | group_by(.project)[]' \\
  parts/definitions/containers/"$machine"/*.json /dev/null | while read -r saved; do
  ask() { jq -r "$@" <<<"$saved"; }
  eval "set -- $(ask 'max_by([(.config_files | length), .Created]) | ["-p", .project, "--project-directory", .working_dir,
    (.config_files[] | "-f", .), (.environment_file // "" | split(",")[] | "--env-file", .)] | @sh')"
  cd "$4" && known=$(${docker} compose "$@" --profile '*' config --services </dev/null) || { echo "Not started: $2"; continue; }
  ask --arg known "$known" 'map(.service) - ($known / "\\n") | unique[] | "Not started: \\(.) is not in the Compose files in \\(env.PWD)"'
  saved=$(ask --arg known "$known" 'map(select(.service | IN(($known / "\\n")[])))')
  lacks=$(${docker} compose "$@" config --format json $(ask '.[].service') </dev/null | jq -r --argjson saved "$saved" '
    $saved[] as $one | ($one.mounts | map(rtrimstr("/") | select(test("^([0-9a-f]{64})?$") | not)))
    - [.services[$one.service].volumes, .volumes, .secrets, .configs | .. | strings | ., gsub("[$]{2}"; "$") | rtrimstr("/")] | .[]')
  set -- "$@" up -d $(ask 'group_by(.service)[] | .[0].service, (select(length > 1) | "--scale=\\(.[0].service)=\\(length)")')
  if [ "$lacks" ]; then echo "Not started: $2 would not mount $lacks. To start it anyway: docker compose \${*@Q}"
  elif [ "$saved" != '[]' ]; then ${docker} compose "$@" </dev/null; fi
done`;
}
