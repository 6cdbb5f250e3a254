#include "programs/dashboard/audit.h"

#include <fmt/chrono.h>

#include "programs/dashboard/core/json.h"

namespace banyan::dashboard {

Result<Audit> Audit::open(Env& env, const std::string& path) {
  Audit audit(env);
  if (!path.empty()) {
    TRY_IN(audit.file_, env.files().open_append(path), "open " + path);
  }
  return audit;
}

Result<> Audit::write(Bytes user, Bytes from, Bytes action, const std::string& more) {
  const std::string line =
      fmt::format(R"({{"time":"{:%FT%TZ}","user":{},"from":{},"action":{}{}{}}})"
                  "\n",
                  fmt::gmtime(static_cast<std::time_t>(env_->unix_ms() / 1000)), json_text(user),
                  json_text(from), json_text(action), more.empty() ? "" : ",", more);
  if (file_ != nullptr) return file_->write_all(line);
  env_->write_log_line(line);
  return {};
}

}  // namespace banyan::dashboard
