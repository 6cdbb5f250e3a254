#include "programs/proxy/core/failure_text.h"

#include "programs/proxy/core/reply_text.h"

namespace banyan::proxy {

std::string encode_failure(const Pool& pool, const client::Failure& failure) {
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

}  // namespace banyan::proxy
