#include "programs/backup/command_line.h"

#include <fmt/core.h>

#include "base/number.h"
#include "base/take_until.h"
#include "client/url.h"
#include "options/address.h"
#include "options/parse.h"
#include "programs/backup/store/s3.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

// What the options set. The URL is interpreted when all options are known.
struct Variables {
  CommandLine told;
  UnixMs now = 0;
  std::string url;
  client::Login sentinels;
};

template <class T, class Parse>
options::Setter store_parsed(std::optional<T>& variable, Parse parse) {
  return [&variable, parse](const options::Given& given) -> Result<> {
    Result<T> value = parse(given.value());
    if (!value) return given.refuse(value.error().text());
    variable = *std::move(value);
    return {};
  };
}

options::Setter store_until(Variables& into) {
  return [&into](const options::Given& given) -> Result<> {
    into.told.until.reset();
    into.told.insists_on_latest = given.value() == "latest";
    if (into.told.insists_on_latest) return {};
    const auto parse = [&](Bytes text) { return parse_time(text, into.now); };
    return store_parsed(into.told.until, parse)(given);
  };
}

options::Option operand(Bytes name, Bytes help, std::string& variable) {
  return {.value = name, .help = help, .set = [&variable](const options::Given& given) -> Result<> {
            if (!variable.empty()) return fail(fmt::format("unknown argument '{}'", given.value()));
            variable = given.value();
            return {};
          }};
}

options::Section recording_options(Variables& into) {
  return {.title = "For create and run",
          .options = {
              operand("URL", "The source, as described above.", into.url),
              {.name = "--source",
               .value = "URL",
               .help = "The source, as an option for use in a settings file.",
               .set = options::store(into.url)},
              {.name = "--to",
               .value = "DEST",
               .help = "The destination.",
               .set = options::store(into.told.destination)},
              {.name = "--new-source",
               .help = "Accept a source that has other data than the last backup in DEST, or that "
                       "has lost its data. The existing backups then expire as if they came from "
                       "this source.",
               .set = options::assign(into.told.is_new_source, true)},
          }};
}

options::Section keeping_options(CommandLine& told) {
  return {.title = "For create, run and prune",
          .options = {{.name = "--keep",
                       .value = "PERIOD",
                       .help = "Remove the backups that are not needed to restore the last PERIOD, "
                               "such as 90min, 36h, 14d or 6mo. By default, all backups "
                               "are kept. The last verified backup is never removed.",
                       .set = [&told](const options::Given& given) {
                         told.keep_text = given.value();
                         return store_parsed(told.keep_ms, options::parse_retention)(given);
                       }}}};
}

options::Section pruning_options(CommandLine& told) {
  return {.title = "For prune",
          .options = {{.name = "--dry-run",
                       .help = "Remove nothing, but show what would be removed.",
                       .set = options::assign(told.is_dry, true)}}};
}

options::Section running_options(CommandLine& told) {
  return {.title = "For run",
          .options = {
              {.name = "--schedule",
               .value = "CRON",
               .help = "When to take a full backup, as the five fields of a crontab in the local "
                       "time zone. The default is \"0 3 * * *\". A backup that was missed is "
                       "taken at once.",
               .set = store_parsed(told.schedule, Schedule::parse)},
              {.name = "--segment-seconds",
               .value = "N",
               .help = "The number of seconds between two uploads of the log, from 1 to 30. The "
                       "default is 2. If the source and this program fail together, the writes of "
                       "this period and about one more second are lost.",
               .set = options::store_number(told.segment_seconds, 1, 30)},
              {.name = "--metrics",
               .value = "ADDRESS",
               .help = "Serve /metrics (for Prometheus), /health and /alive over HTTP at this "
                       "address, which is PORT or HOST:PORT.",
               .set = options::store_address(told.metrics)},
          }};
}

options::Section listing_options(CommandLine& told) {
  return {.title = "For list",
          .options = {{.name = "--json",
                       .help = "Print one JSON object.",
                       .set = options::assign(told.prints_json, true)}}};
}

options::Section verifying_options(CommandLine& told) {
  return {.title = "For verify",
          .options = {{.name = "--replay",
                       .help = "Also restore each backup to its last time, and discard the result. "
                               "This needs as much memory as the largest shard.",
                       .set = options::assign(told.replays, true)}}};
}

Result<> add_slots(changes::SlotRuns& slots, const options::Given& given) {
  Bytes rest = given.value();
  const auto first = parse_unsigned(take_until(rest, '-'));
  const auto last = given.value().contains('-') ? parse_unsigned(rest) : first;
  if (!first || !last || *first > *last || *last >= kClusterSlots)
    return given.refuse("expected slots from 0 to 16383, as in 0-5460");
  slots.emplace_back(*first, *last);
  return {};
}

options::Section restoring_options(Variables& into) {
  CommandLine& told = into.told;
  return {
      .title = "What is restored, and where",
      .options = {
          operand("DEST", "The folder or S3 location where the backups are stored.",
                  told.destination),
          {.name = "--dir",
           .value = "DIR",
           .help = "Write all keys to DIR/dump.rdb, from which a single server can start.",
           .set = options::store(told.directory)},
          {.name = "--dbfilename",
           .value = "NAME",
           .help =
               "With --dir, the name of the snapshot that the server loads, if it is not dump.rdb.",
           .set = options::store(told.file_name)},
          {.name = "--into",
           .value = "URL",
           .help = "Write the keys into a running server, group, cluster or sharded groups.",
           .set = options::store(into.url)},
          {.name = "--until",
           .value = "TIME",
           .help = "Restore the state at this time instead of the latest one. TIME is written as "
                   "2026-12-30T13:40:41Z, as '2026-12-30 14:40' in the local time zone, as '15 "
                   "minutes ago', or in seconds since 1970. With 'latest', the latest state is "
                   "restored even if the source had lost its data.",
           .set = store_until(into)},
          {.name = "--or-earlier",
           .help =
               "If the time of --until cannot be restored, take the last one before it that can.",
           .set = options::assign(told.accepts_earlier, true)},
          {.name = "--key",
           .value = "PATTERN",
           .help = "Restore only the keys that match this pattern, and no functions. The option "
                   "may be repeated.",
           .set = options::append(told.extraction.filter.keys)},
          {.name = "--database",
           .value = "N",
           .help = "Restore only the keys of this database, and no functions. The option may be "
                   "repeated.",
           .set = [&told](const options::Given& given) -> Result<> {
             TRY(const std::int64_t number, given.number(0, INT32_MAX));
             told.extraction.filter.databases.insert(number);
             return {};
           }},
          {.name = "--slots",
           .value = "FIRST-LAST",
           .help = "Restore only the keys of these slots, such as those of a lost shard, and no "
                   "functions. The option may be repeated.",
           .set = std::bind_front(add_slots, std::ref(told.extraction.slots))},
      }};
}

options::Section manner_options(CommandLine& told) {
  return {
      .title = "How it is restored",
      .options = {
          {.name = "--shift-expiry",
           .help = "Give each key and field the lifetime that it had left at the restored time. "
                   "Without this option, what has expired since then is left out.",
           .set = options::assign(told.extraction.shifts_expiry, true)},
          {.name = "--replace",
           .help = "Overwrite the keys and functions that exist, or the snapshot in DIR.",
           .set = options::assign(told.replaces, true)},
          {.name = "--keep-existing",
           .help = "Do not count it as a failure if keys or functions exist and are left alone.",
           .set = options::assign(told.keeps_existing, true)},
          {.name = "--allow-eviction",
           .help = "With --into, go on although the keys do not fit below maxmemory. The servers "
                   "may then evict any keys, including restored ones.",
           .set = options::assign(told.allows_eviction, true)},
          {.name = "--best-effort",
           .help = "Leave out the keys and commands that cannot be restored, such as those of "
                   "modules, instead of stopping at the first one.",
           .set = options::assign(told.extraction.is_best_effort, true)},
          {.name = "--dry-run",
           .help = "Change nothing, but check the backup and the target, and report how many keys "
                   "would be restored, and how many of them exist.",
           .set = options::assign(told.is_dry, true)},
          {.name = "--json",
           .help =
               "With --into, print the result as one JSON object, and the progress each second.",
           .set = options::assign(told.prints_json, true)},
      }};
}

options::Section destination_options(CommandLine& told) {
  return {.title = "The destination",
          .options = {
              {.name = "--key-file",
               .value = "FILE",
               .help = "A file of keys that age-keygen has made. Its secret keys are tried to "
                       "decrypt backups. New backups are encrypted for its first key and for its "
                       "public keys, so a public key alone suffices to take them.",
               .set = options::store(told.key_file)},
              {.name = "--allow-unencrypted",
               .help = "With --key-file, also read the backups that were taken without a key.",
               .set = options::assign(told.allows_unencrypted, true)},
              {.name = "--s3-endpoint",
               .value = "URL",
               .help = "The S3 server, such as https://s3.example.org:9000. The default is "
                       "AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or else Amazon's.",
               .set = options::store(told.s3.endpoint)},
              {.name = "--s3-region",
               .value = "NAME",
               .help = "The region of the bucket. The default is AWS_REGION, or else us-east-1.",
               .set = options::store(told.s3.region)},
              {.name = "--s3-credentials",
               .value = "FILE",
               .help = "A file in the format of ~/.aws/credentials. Without it, the credentials "
                       "come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, from "
                       "AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or from that default file.",
               .set = options::store(told.s3.credentials_file)},
              {.name = "--s3-ca-cert-file",
               .value = "FILE",
               .help = "The authorities that are trusted for the S3 server. The default is "
                       "AWS_CA_BUNDLE, or else those of the system.",
               .set = options::store(told.s3.ca_file)},
              {.name = "--s3-sse",
               .value = "METHOD",
               .help = "Ask for server-side encryption with AES256, aws:kms or aws:kms:dsse.",
               .set = options::store(told.s3.encryption)},
              {.name = "--s3-sse-kms-key-id",
               .value = "ID",
               .help = "The key for aws:kms, instead of the default one.",
               .set = options::store(told.s3.encryption_key)},
          }};
}

options::Section server_options(Variables& into) {
  TlsOptions& tls = into.told.tls;
  return {.title = "Connections to the servers",
          .options = {
              {.name = "--tls-ca-cert-file",
               .value = "FILE",
               .help = "The authorities that are trusted if the URL begins with rediss. The "
                       "default is those of the system.",
               .set = options::store(tls.ca_certificate_file)},
              {.name = "--tls-cert-file",
               .value = "FILE",
               .help = "The certificate that is presented to servers that ask for one.",
               .set = options::store(tls.client_certificate_file)},
              {.name = "--tls-key-file",
               .value = "FILE",
               .help = "The private key of that certificate.",
               .set = options::store(tls.client_key_file)},
              {.name = "--tls-skip-name-check",
               .help = "Accept a server's certificate even if it was not issued for the host name "
                       "or IP address of that server. This requires --tls-ca-cert-file.",
               .set = options::assign(into.told.checks_tls_names, false)},
              {.name = "--sentinel-user",
               .value = "NAME",
               .help = "The user for the Sentinels.",
               .set = options::store(into.sentinels.user)},
              {.name = "--sentinel-password",
               .value = "PASSWORD",
               .help = "The password for the Sentinels. The one in a URL is only for the servers.",
               .set = options::store(into.sentinels.password),
               .is_secret = true},
          }};
}

options::Program declare_backup(Variables& into) {
  const auto command = [](Bytes name, Bytes help) {
    return options::Option{.name = name, .help = help};
  };
  return {
      .name = "banyan-backup",
      .summary = "take backups that can be restored to any second",
      .version = options::version_of("backup"),
      .forms = {"banyan-backup create URL --to DEST [OPTION...]",
                "banyan-backup run URL --to DEST [OPTION...]",
                "banyan-backup request|list|verify DEST [OPTION...]",
                "banyan-backup prune DEST --keep PERIOD [OPTION...]",
                "banyan-backup FILE.conf [OPTION...]"},
      .description =
          "The program reads Banyan, Redis or Valkey as a replica would, and stores snapshots and "
          "the writes between them. banyan-restore brings them back. "
          "/usr/share/doc/banyan/backup.md describes the guarantees.\n"
          "URL names a server, a group and its Sentinels, or a cluster. If the server belongs to a "
          "cluster or to sharded groups, all of their shards are backed up.\n"
          "  redis://[user:password@]host[:port]\n"
          "  redis+sentinel://s1[:port],s2/group\n"
          "  redis+cluster://node1[:port],node2\n"
          "To keep the password out of the command line, end the URL with ?password-file=FILE.\n"
          "DEST is a folder, or s3://bucket/prefix.\n"
          "FILE.conf is a settings file for run, such as /etc/banyan/backup.conf. Each of its "
          "lines is an option without the leading dashes.\n"
          "On SIGHUP, run reloads its settings, keys and passwords. On SIGUSR1, it takes a full "
          "backup.",
      .table = {{.title = "Commands",
                 .options = {command("create", "Take one full backup."),
                             command("run",
                                     "Take full backups on a schedule, verify them, and "
                                     "record every write between them."),
                             command("request",
                                     "Ask the program that runs for DEST to take a full backup "
                                     "now, and wait until that is stored."),
                             command("list",
                                     "Show the backups, and the times that can be restored."),
                             command("verify",
                                     "Read all backups and the log, and compare their "
                                     "checksums and counts."),
                             command("prune", "Remove the backups that have expired.")}},
                recording_options(into),
                keeping_options(into.told),
                running_options(into.told),
                listing_options(into.told),
                verifying_options(into.told),
                pruning_options(into.told),
                destination_options(into.told),
                server_options(into),
                options::general_options(into.told.request)},
      .examples = {"banyan-backup create redis://10.0.0.1 --to /mnt/backups/shop",
                   "banyan-backup run redis+cluster://10.0.0.1 --to s3://backups/shop --keep 14d"}};
}

options::Program declare_restore(Variables& into) {
  return {
      .name = "banyan-restore",
      .summary = "restore a backup to any second",
      .version = options::version_of("restore"),
      .forms = {"banyan-restore DEST --dir DIR [OPTION...]",
                "banyan-restore DEST --into URL [OPTION...]"},
      .description =
          "The program restores what banyan-backup has stored in DEST, which is a folder or "
          "s3://bucket/prefix. It overwrites nothing without --replace, and it refuses a time "
          "that `banyan-backup list` does not show. It needs as much memory as the largest "
          "shard of the source. /usr/share/doc/banyan/backup.md describes the guarantees.",
      .table = {restoring_options(into), manner_options(into.told), destination_options(into.told),
                server_options(into), options::general_options(into.told.request)},
      .examples = {"banyan-restore /mnt/backups/shop --dir /var/lib/banyan/6380",
                   "banyan-restore s3://backups/shop --into redis://10.0.0.1 --until '10m ago' "
                   "--key 'cart:*'"}};
}

options::Table table_for(Action action, Variables& into) {
  if (action == Action::restore) return declare_restore(into).table;
  options::Table table{options::general_options(into.told.request)};
  if (action == Action::none) return table;
  table.push_back(destination_options(into.told));
  if (action == Action::create || action == Action::run) {
    table.push_back(recording_options(into));
    table.push_back(server_options(into));
  } else {
    table.push_back({"", {operand("DEST", "", into.told.destination)}});
  }
  if (action == Action::create || action == Action::run || action == Action::prune)
    table.push_back(keeping_options(into.told));
  if (action == Action::prune) table.push_back(pruning_options(into.told));
  if (action == Action::run) table.push_back(running_options(into.told));
  if (action == Action::list) table.push_back(listing_options(into.told));
  if (action == Action::verify) table.push_back(verifying_options(into.told));
  return table;
}

Result<> take_servers(Variables& given) {
  CommandLine& told = given.told;
  TRY(client::Deployment servers, client::parse_url(given.url));
  if (servers.login.database != 0)
    return fail("the URL must not name a database, because a backup covers all of them");
  if (told.action != Action::restore && !servers.origins[0].servers[0].path.empty())
    return fail("the source must be reached over TCP");
  if (told.tls.client_certificate_file.empty() != told.tls.client_key_file.empty())
    return fail("--tls-cert-file and --tls-key-file must be given together");
  // Anyone can get a certificate for some name from the system's certificate authorities, so they
  // prove nothing without the name check.
  if (!told.checks_tls_names && told.tls.ca_certificate_file.empty())
    return fail("--tls-skip-name-check needs --tls-ca-cert-file");
  if (!given.sentinels.user.empty() && given.sentinels.password.empty())
    return fail("--sentinel-user needs --sentinel-password");
  if (!given.sentinels.password.empty()) {
    if (servers.origins[0].sentinel_group.empty())
      return fail("--sentinel-password needs a URL that names Sentinels");
    servers.sentinel_login.user = given.sentinels.user;
    servers.sentinel_login.password = given.sentinels.password;
  }
  std::string url = given.url;
  if (!servers.password_file.empty() || !servers.sentinel_password_file.empty())
    url.resize(url.rfind('?'));
  told.servers = std::move(servers);
  told.servers_name = url;
  if (const std::size_t login_end = url.rfind('@'); login_end != Bytes::npos)
    told.servers_name = url.substr(0, url.find("://") + 3) + url.substr(login_end + 1);
  return {};
}

Result<> check_encryption(const S3Settings& s3) {
  const bool uses_kms = s3.encryption == "aws:kms" || s3.encryption == "aws:kms:dsse";
  if (!uses_kms && !s3.encryption.empty() && s3.encryption != "AES256")
    return fail("--s3-sse expects AES256, aws:kms or aws:kms:dsse");
  if (!uses_kms && !s3.encryption_key.empty())
    return fail("--s3-sse-kms-key-id needs --s3-sse aws:kms");
  return {};
}

Result<> check_target(const CommandLine& told, bool is_live) {
  if (told.directory.empty() != is_live) return fail("expected either --dir or --into");
  if (told.keeps_existing && (told.replaces || !is_live))
    return fail("--keep-existing needs --into and cannot be used with --replace");
  if ((told.allows_eviction || told.prints_json) && !is_live)
    return fail("--allow-eviction and --json need --into");
  if (!told.file_name.empty() && (is_live || told.file_name.contains('/')))
    return fail("--dbfilename needs --dir, and a name without a slash");
  return {};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_backup); }
options::Program describe_restore() { return options::describe(declare_restore); }

Action action_named(Bytes word) {
  if (word == "create") return Action::create;
  if (word == "run") return Action::run;
  if (word == "request") return Action::request;
  if (word == "list") return Action::list;
  if (word == "verify") return Action::verify;
  if (word == "prune") return Action::prune;
  return word == "restore" ? Action::restore : Action::none;
}

Result<CommandLine> parse_command_line(Action action, options::Words words, UnixMs now) {
  Variables given{.told = {.action = action}, .now = now, .url = {}, .sentinels = {}};
  CommandLine& told = given.told;
  const Result<> parsed = options::parse(table_for(action, given), words);
  if (action == Action::none && (!parsed || told.request == options::Request::run))
    return fail(
        fmt::format("{}expected one of the commands request, prune, create, run, list and verify",
                    parsed ? "" : parsed.error().describe() + "; "));
  TRY_DO(parsed);
  if (told.request != options::Request::run) return told;
  if (action == Action::create || action == Action::run) {
    if (given.url.empty() || told.destination.empty())
      return fail("expected a source, and a destination after --to");
  } else if (told.destination.empty()) {
    return fail("expected the destination that holds the backups");
  }
  if (told.destination.contains("://") && !told.destination.starts_with(kS3Scheme))
    return fail("a destination is a folder or s3://bucket/prefix");
  TRY_DO(check_encryption(told.s3));
  if (action == Action::prune && !told.keep_ms) return fail("expected a period after --keep");
  if (action == Action::restore) TRY_DO(check_target(told, !given.url.empty()));
  // These two cannot be resumed, and may have run for hours.
  if (action == Action::restore || action == Action::verify) told.s3.patience = 5min;
  if (action == Action::run && !told.schedule) told.schedule = *Schedule::parse("0 3 * * *");
  if (!given.url.empty()) TRY_DO(take_servers(given));
  return told;
}

}  // namespace banyan::backup
