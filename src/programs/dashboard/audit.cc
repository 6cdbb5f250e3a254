#include "programs/dashboard/audit.h"

#include <fmt/chrono.h>

namespace banyan::dashboard {

Result<Audit> Audit::open(Env& env, const std::string& path) {
  Audit audit(env);
  if (!path.empty()) {
    audit.file_ = std::make_unique<os::LogWriter>(0640);
    TRY_DO(audit.file_->set_file(path));
  }
  return audit;
}

Result<> Audit::write(Bytes user, Bytes from, Bytes action, json::Members more) {
  const std::string time =
      fmt::format("{:%FT%TZ}", fmt::gmtime(static_cast<std::time_t>(env_->unix_ms() / 1000)));
  std::string line = json::write([&](json::Writer& out) {
    out.begin_object();
    out.members({{"time", time}, {"user", user}, {"from", from}, {"action", action}});
    out.members(more);
    out.end_object();
  });
  line += '\n';
  if (file_ != nullptr) return file_->write_or_fail(line);
  env_->write_log_line(line);
  return {};
}

}  // namespace banyan::dashboard
