#include "programs/dashboard/program_options.h"

#include "options/parse.h"

namespace banyan::dashboard {
namespace {

// The value is handed to the program after its option `name`.
options::Setter hand_over_as(Bytes name, std::vector<std::string>& words) {
  return [name, &words](const options::Given& given) -> Result<> {
    words.emplace_back(name);
    words.emplace_back(given.value());
    return {};
  };
}

}  // namespace

options::Section backup_options(ProgramOptions& into) {
  std::vector<std::string>& words = into.backup_words;
  return {.title = "Backups",
          .options = {
              {.name = "--backups",
               .value = "DEST",
               .help = "List and restore the backups that banyan-backup keeps in this folder, or "
                       "in s3://bucket/prefix.",
               .set = options::store(into.backups)},
              {.name = "--backups-key-file",
               .value = "FILE",
               .help = "The key with which the backups are encrypted.",
               .set = hand_over_as("--key-file", words)},
              {.name = "--backups-s3-endpoint",
               .value = "URL",
               .help = "The address of the S3 service, as for banyan-restore.",
               .set = hand_over_as("--s3-endpoint", words)},
              {.name = "--backups-s3-region",
               .value = "NAME",
               .help = "The region of the bucket.",
               .set = hand_over_as("--s3-region", words)},
              {.name = "--backups-s3-credentials",
               .value = "FILE",
               .help = "The file with the credentials for S3, as for banyan-restore.",
               .set = hand_over_as("--s3-credentials", words)},
              {.name = "--backups-s3-ca-cert-file",
               .value = "FILE",
               .help = "The authorities that may have signed the certificate of the S3 service.",
               .set = hand_over_as("--s3-ca-cert-file", words)},
          }};
}

options::Section deploy_options(ProgramOptions& into) {
  return {
      .title = "Deployment",
      .options = {
          {.name = "--description",
           .value = "FILE",
           .help = "Offer the commands apply and restart of banyan-deploy for this description.",
           .set = options::store(into.description)},
          {.name = "--description-passwords",
           .value = "DIR",
           .help = "The description's folder of passwords, if that is not beside it.",
           .set = hand_over_as("--passwords", into.deploy_words)},
          {.name = "--restart-with",
           .value = "COMMAND",
           .help = "The shell command that restarts one program, as for banyan-deploy. Without it, "
                   "the operation asks you to restart each program when its turn has come.",
           .set = hand_over_as("--with", into.restart_words)},
      }};
}

void hand_over_tls(ProgramOptions& into, const TlsOptions& tls, bool checks_names) {
  std::vector<std::string>& words = into.restore_words;
  for (const auto& [name, file] : {std::pair("--tls-ca-cert-file", tls.ca_certificate_file),
                                   {"--tls-cert-file", tls.client_certificate_file},
                                   {"--tls-key-file", tls.client_key_file}})
    if (!file.empty()) words.insert(words.end(), {name, file});
  if (!checks_names) words.emplace_back("--tls-skip-name-check");
}

Result<> check_program_options(const ProgramOptions& given) {
  if (given.backups.empty() && !given.backup_words.empty())
    return fail("the options that begin with --backups- need --backups");
  if (given.backups.contains("://") && !given.backups.starts_with("s3://"))
    return fail("--backups: expected a folder or s3://bucket/prefix");
  if (given.description.empty() && !(given.deploy_words.empty() && given.restart_words.empty()))
    return fail("--description-passwords and --restart-with need --description");
  return {};
}

}  // namespace banyan::dashboard
