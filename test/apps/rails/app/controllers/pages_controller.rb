class PagesController < ActionController::Base
  def home; end
  def form; end
end
