# Prints the ACLs and the attributes `user.*` of all entries at and below each of its arguments, without following links.
# Each line has JSON: an entry's path and its attributes, with one character for each byte. An empty list only shows progress,
# and the last line is null. It needs Python 3.6.
import json, os, sys

ACCESS, DEFAULT = "system.posix_acl_access", "system.posix_acl_default"
# Setting this removes the ACL that a new entry has inherited from its folder.
NO_ACL = "\x02\0\0\0"


def text(name):
  return os.fsencode(name).decode("latin1")


def attributes_of(path):
  try:
    names = os.listxattr(path, follow_symlinks=False)
    return {
      text(name): os.getxattr(path, name, follow_symlinks=False).decode("latin1")
      for name in names
      if name in (ACCESS, DEFAULT) or name.startswith("user.") and "=" not in name
    }
  except OSError:
    # The entry has vanished, or its file system has no attributes.
    return {}


def visit(path, is_folder, inherits):
  found = attributes_of(path)
  if is_folder:
    folders.append((path, DEFAULT in found))
  if inherits:
    for name in (ACCESS, DEFAULT) if is_folder else (ACCESS,):
      found.setdefault(name, NO_ACL)
  if found:
    print(json.dumps([text(path), found]))


folders, count = [], 0
for argument in sys.argv[1:]:
  start = json.loads(argument).encode("latin1")
  visit(start, os.path.isdir(start) and not os.path.islink(start), False)
while folders:
  folder, has_default = folders.pop()
  try:
    for entry in os.scandir(folder):
      if not entry.is_symlink():
        visit(entry.path, entry.is_dir(), has_default)
      count += 1
      if count % 100 == 0:
        print("[]", flush=True)
  except OSError:
    # The engine reports what it can't read either.
    pass
print("null")
