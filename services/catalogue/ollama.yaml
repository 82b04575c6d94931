x-kith:
  summary: Runs language models
  source: https://github.com/ollama/ollama
  private: true
  caches: [models]
  notes:
    - Its API has no login.
    - Download a model with `kith ps:exec -a ${COMPOSE_PROJECT_NAME} -- ollama pull MODEL`.
    - For an NVIDIA card, run `kith ps:set web gpus=all -a ${COMPOSE_PROJECT_NAME}`.

services:
  app:
    x-kith:
      app: ${COMPOSE_PROJECT_NAME}
      http_port: 11434
    image: ollama/ollama:latest
    ports: [11434]
    environment:
      TZ: ${TZ}
    volumes:
      - models:/root/.ollama

volumes:
  models:
