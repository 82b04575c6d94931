Rails.application.routes.draw do
  root "pages#home"
  match "form", to: "pages#form", via: %i[get post]
end
