#include "programs/proxy/turns/coalescing.h"

namespace banyan::proxy {

bool Coalescing::is_worthwhile(Instant now) {
  if (const Duration period = now - period_began_; period >= kPeriod) {
    is_worthwhile_ = reads_ >= period / kTimePerReadMax && hurried_reads_ * kHurriedShare <= reads_;
    reads_ = hurried_reads_ = 0;
    period_began_ = now;
  }
  return is_worthwhile_;
}

}  // namespace banyan::proxy
