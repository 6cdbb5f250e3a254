#include "client/traffic.h"

#include <algorithm>

namespace banyan::client {
namespace {

constexpr std::int64_t Traffic::* kSummed[] = {&Traffic::connects,    &Traffic::eof,
                                               &Traffic::errors,      &Traffic::timeouts,
                                               &Traffic::connections, &Traffic::ejections,
                                               &Traffic::requests,    &Traffic::request_bytes,
                                               &Traffic::responses,   &Traffic::response_bytes,
                                               &Traffic::fragments,   &Traffic::unsent,
                                               &Traffic::in_queue,    &Traffic::in_queue_bytes,
                                               &Traffic::out_queue,   &Traffic::out_queue_bytes};

}  // namespace

Traffic& Traffic::operator+=(const Traffic& other) {
  for (const auto field : kSummed) this->*field += other.*field;
  ejected_at_us = std::max(ejected_at_us, other.ejected_at_us);
  return *this;
}

}  // namespace banyan::client
