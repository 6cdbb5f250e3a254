#include "programs/proxy/core/failure_text.h"

#include "programs/proxy/core/reply_text.h"

namespace banyan::proxy {

std::string demand_for_login(const Error& error) {
  const std::string text = error.describe();
  const std::size_t at = text.find(": NOAUTH ");
  return error.code() != Errc::custom || at == std::string::npos ? "" : text.substr(at + 2);
}

std::string encode_failure(const Pool& pool, const client::Failure& failure) {
  if (const std::string demand = demand_for_login(failure.error);
      !demand.empty() && !failure.may_have_run)
    return encode_error(demand);
  const bool is_plain = !pool.has_outcome_codes || failure.error.code() == Errc::err;
  const char* const code = is_plain ? "ERR " : failure.may_have_run ? "UNCERTAIN " : "TRYAGAIN ";
  return encode_error(code + failure.error.describe());
}

std::string with_outcome_code(const Backends& pool, Bytes error_reply, bool may_write) {
  if (!pool.pool().has_outcome_codes) return {};
  if (error_reply.starts_with("-ERR max number of clients"))
    return "-TRYAGAIN" + std::string(error_reply.substr(error_reply.find(' ')));
  if (may_write && error_reply == pool.too_large())
    return "-UNCERTAIN " + std::string(error_reply.substr(1));
  return {};
}

std::string with_advice(const Pool& pool, Bytes error_reply) {
  if (!pool.is_non_atomic || !error_reply.substr(1).starts_with(kCrossSlot)) return {};
  return std::string(error_reply.substr(0, error_reply.size() - 2)) +
         "; give the keys the same hash tag, or keep the application on one shard with --pin\r\n";
}

}  // namespace banyan::proxy
