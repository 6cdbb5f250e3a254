#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::security, Field>;

constexpr ChoiceName kPubsubDefault[] = {
    {"allchannels", int(PubsubDefault::all_channels)},
    {"resetchannels", int(PubsubDefault::reset_channels)},
};
constexpr ChoiceName kAllowed[] = {
    {"no", int(Allowed::no)},
    {"yes", int(Allowed::yes)},
    {"local", int(Allowed::local)},
};
constexpr ChoiceName kSanitize[] = {
    {"no", int(SanitizePayload::no)},
    {"yes", int(SanitizePayload::yes)},
    {"clients", int(SanitizePayload::clients)},
};

constexpr Setting kTable[] = {
    {.name = "requirepass",
     .kind = optional_text<In<&Security::password>>(),
     .flags = Flag::sensitive,
     .summary = "The password of the default user."},
    {.name = "requirepass-file",
     .kind = optional_text<In<&Security::password_file>>(),
     .flags = Flag::immutable,
     .summary =
         "A file whose first line is the value of `requirepass`. It is read at startup and on "
         "SIGHUP. CONFIG REWRITE does not copy the password into the configuration file."},
    {.name = "aclfile",
     .kind = text<In<&Security::acl_file>>(),
     .flags = Flag::immutable,
     .summary = "The file that defines the users, for ACL LOAD and ACL SAVE. If it is set, the "
                "configuration must not contain `user` lines."},
    {.name = "acl-pubsub-default",
     .kind = choice<In<&Security::pubsub_default>>(kPubsubDefault),
     .summary = "Whether new users may use all channels, or none until a rule allows some."},
    {.name = "acllog-max-len",
     .kind = integer<In<&Security::acl_log_length_max>>(0, kInt64Max),
     .extreme = {0, 3},
     .summary = "How many entries ACL LOG keeps."},
    {.name = "enable-protected-configs",
     .kind = choice<In<&Security::protected_configs>>(kAllowed),
     .flags = Flag::immutable,
     .summary = "Determines who may change `dir` and `dbfilename` with CONFIG SET: all clients "
                "(`yes`), clients on this machine (`local`), or no client (`no`)."},
    {.name = "enable-debug-command",
     .kind = choice<In<&Security::debug_command>>(kAllowed),
     .flags = Flag::immutable,
     .summary = "Determines who may run DEBUG: all clients (`yes`), clients on this machine "
                "(`local`), or no client (`no`)."},
    {.name = "enable-module-command",
     .kind = choice<In<&Security::module_command>>(kAllowed),
     .flags = Flag::immutable,
     .summary = "Determines who may run MODULE: all clients (`yes`), clients on this machine "
                "(`local`), or no client (`no`). Modules cannot be loaded in any case."},
    {.name = "sanitize-dump-payload",
     .kind = choice<In<&Security::sanitize_payload>>(kSanitize),
     .summary = "No effect: payloads of RESTORE and snapshots are always checked."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> security_settings() { return kTable; }

}  // namespace banyan::config
